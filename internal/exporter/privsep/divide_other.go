//go:build !linux

package privsep

import "errors"

// Clusters run Linux; elsewhere the exporter has nothing that needs rights.

// Needed says whether this process has rights to divide.
func Needed() bool { return false }

func Divide(string) error { return errors.ErrUnsupported }
