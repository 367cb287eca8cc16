// Package cephhealth says what the OSD flags and the health checks of Ceph mean for Quorate. Each has one table, with the values of
// Ceph 17 to 20. A value without a row is unknown, and never counts as harmless. The package does no I/O.
package cephhealth
