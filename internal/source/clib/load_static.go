//go:build !linux || !(amd64 || arm64) || static

package clib

// Supported reports whether this build can load libraries.
const Supported = false

// Load returns ErrNotBuilt.
func (Library) Load() error { return ErrNotBuilt }

func bind[F any](*F, uintptr) {}

// Callback returns a null pointer, because this build runs no C code.
func Callback[F any](F) uintptr { return 0 }
