// Package vm runs Quorate's Debian package in a QEMU machine with Debian's kernel, systemd and corosync, and makes its hardware fail.
// The package pvesim plays Proxmox VE, with the one node pve1. The machine has no route out.
//
// A Host builds the root disk once for the tests of a package, and starts a new Machine from it for each test. The names of such tests
// begin with TestVM. They need root, and belong to the release check. See docs/dev/vm.md.
package vm
