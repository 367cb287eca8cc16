// Package backup saves the configuration of a cluster in encrypted archives, and lists, compares and extracts them. It does not
// save the disks of guests.
//
// Create reads from all nodes at the same time, in goroutines that end before it returns.
package backup
