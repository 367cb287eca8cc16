package operation

import (
	"errors"
	"os"
	"syscall"
)

// Processes gives access to the process IDs of one machine. Tests replace it with a simulation.
type Processes interface {
	// Own returns the ID of this process.
	Own() int
	// HasEnded reports whether it is certain that no process has this ID.
	HasEnded(pid int) bool
}

// LocalProcesses asks the operating system.
type LocalProcesses struct{}

// Own implements Processes.
func (LocalProcesses) Own() int { return os.Getpid() }

// HasEnded implements Processes.
func (LocalProcesses) HasEnded(pid int) bool {
	return pid > 0 && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)
}
