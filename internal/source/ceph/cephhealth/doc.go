// Package cephhealth says what the OSD flags and the health checks of Ceph mean for Quorate. The input is the name of a flag or the code
// of a check, and the output is its row in one of two tables, Flags and Checks. The tables cover Ceph 17 to 20. A value without a row is
// unknown, and never counts as harmless.
//
// A group is a single OSD, a CRUSH bucket or a device class, as in `ceph osd set-group`. The forecast is Quorate's answer to whether the
// cluster survives the loss of a node.
//
// The package does no I/O and starts no goroutines.
package cephhealth
