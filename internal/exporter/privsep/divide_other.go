//go:build !linux

package privsep

import (
	"errors"
	"os"
)

// Needed returns false. Cluster nodes run Linux, so on other systems the exporter has no source that needs root's rights.
func Needed() bool { return false }

// Divide is only supported on Linux.
func Divide(string, Expander, *os.File) error { return errors.ErrUnsupported }
