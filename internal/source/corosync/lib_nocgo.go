//go:build !cgo

package corosync

// openDaemon needs the C libraries.
func openDaemon() (daemon, error) { return nil, ErrNotBuilt }
