package linkprobe

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

func newSocket(kind sockKind, is4 bool) (*os.File, error) {
	family, proto, typ := unix.AF_INET6, unix.IPPROTO_ICMPV6, unix.SOCK_DGRAM
	if is4 {
		family, proto = unix.AF_INET, unix.IPPROTO_ICMP
	}
	switch kind {
	case udpSock:
		proto = unix.IPPROTO_UDP
	case rawSock:
		typ = unix.SOCK_RAW
	}
	fd, err := unix.Socket(family, typ|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, proto)
	if err != nil {
		return nil, newSocketError("open a "+string(kind)+" socket", err)
	}
	return os.NewFile(uintptr(fd), string(kind)), nil
}

// setUp sets the options of a socket, binds it, and connects it if remote is valid. It uses system calls, because package net cannot do
// this for ping sockets.
func setUp(file *os.File, kind sockKind, local, remote netip.AddrPort) error {
	raw, err := file.SyscallConn()
	if err != nil {
		return err
	}
	if controlErr := raw.Control(func(fd uintptr) { err = setUpFD(int(fd), kind, local, remote) }); controlErr != nil {
		return controlErr
	}
	return err
}

func setUpFD(fd int, kind sockKind, local, remote netip.AddrPort) error {
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1); err != nil {
		return newSocketError("enable receive timestamps", err)
	}
	if kind == rawSock {
		if err := onlyEchoReplies(fd, local.Addr().Is4()); err != nil {
			return newSocketError("set an ICMP filter", err)
		}
	}
	if err := unix.Bind(fd, sockaddr(local)); err != nil {
		return newSocketError(fmt.Sprintf("bind a %s socket to %v", kind, local), err)
	}
	if remote.IsValid() {
		if err := unix.Connect(fd, sockaddr(remote)); err != nil {
			// The text leaves out the remote address, so that it is the same for all peers and is logged only once.
			return newSocketError(fmt.Sprintf("connect a %s socket of %v", kind, local.Addr()), err)
		}
	}
	return nil
}

// onlyEchoReplies sets a filter, so that other ICMP packets of the peer do not wake this process.
func onlyEchoReplies(fd int, is4 bool) error {
	if is4 {
		const icmpFilter, echoReply = 1, 0                                         // ICMP_FILTER and ICMP_ECHOREPLY in linux/icmp.h
		return unix.SetsockoptInt(fd, unix.SOL_RAW, icmpFilter, ^(1 << echoReply)) // each set bit blocks one ICMP type
	}
	const echoReply = 129 // ICMPV6_ECHO_REPLY
	var f unix.ICMPv6Filter
	for i := range f.Data {
		f.Data[i] = ^uint32(0)
	}
	f.Data[echoReply/32] &^= 1 << (echoReply % 32)
	return unix.SetsockoptICMPv6Filter(fd, unix.IPPROTO_ICMPV6, unix.ICMPV6_FILTER, &f)
}

// receiveTime returns the kernel's receive timestamp from the control messages of a packet, or zero if there is none.
func receiveTime(control []byte) time.Time {
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return time.Time{}
	}
	for _, m := range messages {
		// The data is a struct timespec with two 64-bit fields. On 32-bit machines it is shorter, but these are not supported.
		if m.Header.Level == unix.SOL_SOCKET && m.Header.Type == unix.SCM_TIMESTAMPNS && len(m.Data) == 16 {
			return time.Unix(int64(binary.NativeEndian.Uint64(m.Data)), int64(binary.NativeEndian.Uint64(m.Data[8:])))
		}
	}
	return time.Time{}
}

func sockaddr(a netip.AddrPort) unix.Sockaddr {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()}
	}
	return &unix.SockaddrInet6{Port: int(a.Port()), Addr: a.Addr().As16()}
}

// unfragmentedMTU forbids the fragmentation of packets, and returns the MTU of the route of a connected socket.
func (s *sock) unfragmentedMTU(is4 bool) (mtu int, err error) {
	level, discover, option := unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER, unix.IPV6_MTU
	if is4 {
		level, discover, option = unix.IPPROTO_IP, unix.IP_MTU_DISCOVER, unix.IP_MTU
	}
	raw, err := s.Conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return 0, err
	}
	controlErr := raw.Control(func(fd uintptr) {
		if err = unix.SetsockoptInt(int(fd), level, discover, unix.IP_PMTUDISC_DO); err == nil { // IPV6_PMTUDISC_DO has the same value
			mtu, err = unix.GetsockoptInt(int(fd), level, option)
		}
	})
	return mtu, cmp.Or(controlErr, err)
}
