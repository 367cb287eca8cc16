//go:build !linux

package netports

import "errors"

// Nodes run Linux. On other systems, the program only operates clusters.

func (w *walk) attributes(string, ...string) attributes { return attributes{} }

func kernelAddresses() ([]Address, error) { return nil, errors.ErrUnsupported }

func kernelHasName(string) bool { return true }
