//go:build !linux

package lab

import (
	"errors"
	"os"
	"syscall"
)

func inNamespace[T any](*os.File, func() (T, error)) (value T, err error) {
	return value, errors.New("a lab needs Linux")
}

func endWithParent() error { return nil }

// SignalAtExit returns no attributes, because only Linux can signal a child when its parent ends.
func SignalAtExit(syscall.Signal) *syscall.SysProcAttr { return nil }
