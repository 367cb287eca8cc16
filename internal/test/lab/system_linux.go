package lab

import (
	"os"
	"runtime"
	"syscall"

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
