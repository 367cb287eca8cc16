//go:build !cgo

package corosync

// openDaemon always fails in a build without cgo, because it needs the C libraries of corosync.
func openDaemon() (daemon, error) { return nil, ErrNotBuilt }
