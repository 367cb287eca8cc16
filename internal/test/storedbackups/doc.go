// Package storedbackups tests the way from a simulated Proxmox Backup Server to the page and the alerts: a month with the exporter of one
// node, and some hours with a whole exporter that has only a token.
package storedbackups
