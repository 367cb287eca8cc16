// Package clib loads C libraries at run time with purego, so that a build needs neither a C compiler nor headers.
//
// A source declares each function as a variable with a Go type, and Load fills the variables. No compiler checks these types, so each
// source has a test that compares them with the real headers.
//
// purego makes the program depend on the C library of the system. The build tag static leaves it out, as all platforms do except Linux
// on amd64 and arm64. The only goroutine ends before Load returns.
package clib

import (
	"errors"
	"reflect"
)

// ErrNotBuilt is the error of Load if Supported is false.
var ErrNotBuilt = errors.New("this build of the program cannot load C libraries")

// A Library is a shared library, with the functions that a source needs.
type Library struct {
	File      string // such as librados.so.2
	Package   string // the Debian package with that file
	Functions []Function
}

// A Function connects a symbol with a variable. Func makes one.
type Function struct {
	Name string
	Type reflect.Type // of the variable

	bind func(address uintptr)
}

// Func returns the function with this name. F is a func type with the parameters and the result of its C declaration.
func Func[F any](name string, variable *F) Function {
	return Function{
		Name: name,
		Type: reflect.TypeFor[F](),
		bind: func(address uintptr) { bind(variable, address) },
	}
}
