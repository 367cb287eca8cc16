//go:build !linux

package source

import (
	"errors"
	"os"
)

// NewMemFile is supported only on Linux.
func NewMemFile([]byte) (*os.File, error) { return nil, errors.ErrUnsupported }

// ReplaceMemFile is supported only on Linux.
func ReplaceMemFile(*os.File, []byte) error { return errors.ErrUnsupported }
