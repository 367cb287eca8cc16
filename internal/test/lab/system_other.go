//go:build !linux

package lab

import (
	"errors"
	"os"
	"syscall"
	"time"
)

var errNoLinux = errors.New("a lab needs Linux")

func readSystem() (memoryMiB int, uptime time.Duration, err error) { return 0, 0, errNoLinux }

func openInterface(string) (*os.File, error) { return nil, errNoLinux }

func inNamespace[T any](*os.File, func() (T, error)) (value T, err error) {
	return value, errNoLinux
}

func endWithParent() error { return nil }

// SignalAtExit returns no attributes, because only Linux can signal a child when its parent ends.
func SignalAtExit(syscall.Signal) *syscall.SysProcAttr { return nil }
