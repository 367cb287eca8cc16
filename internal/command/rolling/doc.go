// Package rolling updates the nodes one after the other. It checks all nodes before its first change, and saves its state in the
// cluster file system, so that it can continue after an interrupt or the reboot of its own node.
package rolling
