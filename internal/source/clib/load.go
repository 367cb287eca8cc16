//go:build linux && (amd64 || arm64) && !static

package clib

import (
	"fmt"
	"runtime"
	"syscall"

	"github.com/ebitengine/purego"
)

// Supported reports whether this build can load libraries.
const Supported = true

// minStackSize is the lowest limit of the stack with which a library is loaded. Each thread gets that size, and the initializers of
// librados would overflow half of it.
const minStackSize = 1 << 20

// Load loads the library, unless the process has it already, and fills the variables of its functions. A library with all its functions
// is never unloaded. A failure is not remembered, so the next call finds a library that was installed meanwhile.
func (l Library) Load() error {
	var stack syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_STACK, &stack); err == nil && stack.Cur < minStackSize {
		return fmt.Errorf("the limit of the stack is too low for %s: raise it with `ulimit -s 8192`, or LimitSTACK=8M in the unit", l.File)
	}

	result := make(chan error)
	go func() {
		// The loader keeps its error text for each thread. The thread is not unlocked, so it ends with this goroutine. That frees the
		// 1 MiB of stack that the initializers of librados touch.
		runtime.LockOSThread()
		result <- l.open()
	}()

	if err := <-result; err != nil {
		return fmt.Errorf("%w; install the package %s", err, l.Package)
	}
	return nil
}

func (l Library) open() error {
	// With lazy binding, a symbol that is missing in a dependency would end the process at its first use.
	handle, err := purego.Dlopen(l.File, purego.RTLD_NOW|purego.RTLD_GLOBAL)
	if err != nil {
		return err
	}

	for _, f := range l.Functions {
		address, err := purego.Dlsym(handle, f.Name)
		if err != nil {
			_ = purego.Dlclose(handle) // otherwise the loader would never read a newer file
			return err
		}
		f.bind(address)
	}
	return nil
}

func bind[F any](variable *F, address uintptr) { purego.RegisterFunc(variable, address) }

// Callback returns an address at which C code can call a Go function. purego has room for 2,000 callbacks and never frees one, so
// make each only once in a process.
func Callback[F any](function F) uintptr { return purego.NewCallback(function) }
