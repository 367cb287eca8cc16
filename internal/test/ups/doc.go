// Package ups tests the examples of docs/07-power-off.md: Debian's NUT with its dummy UPS runs the built program against a simulated
// Proxmox VE. Each node has its own namespaces for files, processes and the host name.
package ups
