//go:build !cgo

package main

// withCgo is false because this program is built without cgo, so its exporter cannot read corosync and Ceph.
const withCgo = false
