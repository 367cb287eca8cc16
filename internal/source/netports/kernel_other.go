//go:build !linux

package netports

import "errors"

// These stubs let the program build on other systems than Linux. There it only operates remote clusters, and never reads its own ports.

func (w *walk) attributes(string, ...string) attributes { return attributes{} }

func kernelAddresses() ([]Address, error) { return nil, errors.ErrUnsupported }

func kernelHasName(string) bool { return true }
