// Package source has what all sources share. A source is a package that reads one daemon or device and returns a typed snapshot, such
// as corosync, ceph, qemu, linkprobe and hardware below this package, and pve for the API of Proxmox VE.
//
// A call into a C library such as librados cannot be cancelled, and neither can a read from a disk that hangs. A Flight runs such a
// call in its own goroutine, which ends when the call returns. Callers stop waiting when their context ends, and no second call starts
// until the first one has returned. A call that has run for longer than the limit of its Flight is called stuck.
//
// Stats counts the calls to a source and their errors. Its Status becomes metrics such as quorate_source_up. The reason of an error
// is a short word for a label, such as "timeout".
package source
