// Package ups tests the files of examples/nut: Debian's NUT with its dummy UPS runs the built program against a simulated
// Proxmox VE. Each node has its own namespaces for files, processes and the host name.
package ups
