// Package ui is the output of the commands that change a cluster: events, their form on a terminal and in JSON, reports for CI
// systems, and the removal of secrets from all of these.
//
// It starts no goroutines. The caller runs Printer.Refresh and WaitNotice.Refresh.
package ui
