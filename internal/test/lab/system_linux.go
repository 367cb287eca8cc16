package lab

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// inNamespace calls open in a network namespace.
func inNamespace[T any](namespace *os.File, open func() (T, error)) (value T, err error) {
	done := make(chan struct{})
	go onOwnThread(func() {
		defer close(done)
		if err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err == nil {
			value, err = open()
		}
	})
	<-done
	return value, err
}

// onOwnThread calls do on a thread that ends with this goroutine, because it is never unlocked.
func onOwnThread(do func()) {
	runtime.LockOSThread()
	if unix.Gettid() != unix.Getpid() {
		do()
		return
	}
	// The main thread does not end, and its namespaces count as those of the process.
	defer runtime.UnlockOSThread()
	done := make(chan struct{})
	go func() { defer close(done); onOwnThread(do) }()
	<-done
}

// endWithParent makes the kernel kill this process when its parent ends.
func endWithParent() error { return unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0) }

// SignalAtExit returns the attributes of a child that gets a signal when this process ends.
func SignalAtExit(signal syscall.Signal) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: signal}
}

// readSystem returns the memory of this machine, and the time since its boot.
func readSystem() (memoryMiB int, uptime time.Duration, err error) {
	var info unix.Sysinfo_t
	err = unix.Sysinfo(&info)
	return int(uint64(info.Totalram) * uint64(info.Unit) >> 20), time.Duration(info.Uptime) * time.Second, err
}

const allFrames = unix.ETH_P_ALL<<8 | unix.ETH_P_ALL>>8 // in network byte order

// openInterface opens a packet socket that receives the frames that arrive at an interface.
func openInterface(name string) (*os.File, error) {
	ifi, err := net.InterfaceByName(name)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, allFrames)
	if err != nil {
		return nil, fmt.Errorf("%s: packet socket: %w", name, err)
	}
	file := os.NewFile(uintptr(fd), name)
	err = errors.Join(
		// Frames of a veth have partial checksums. Only with this header they are completed later; without it, all UDP
		// packets would be dropped.
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1),
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1),
		unix.SetsockoptPacketMreq(fd, unix.SOL_PACKET, unix.PACKET_ADD_MEMBERSHIP,
			&unix.PacketMreq{Ifindex: int32(ifi.Index), Type: unix.PACKET_MR_PROMISC}),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: allFrames, Ifindex: ifi.Index}),
	)
	if err != nil {
		file.Close()
		return nil, fmt.Errorf("%s: packet socket: %w", name, err)
	}
	return file, nil
}
