// Package privsep splits a program into two processes: a small one with root's rights, and one without rights that
// talks to the network.
//
//	process without rights                          root process
//	HTTP, TLS, API of Proxmox VE, Ceph, /pve        corosync, QEMU monitors, files of root
//	Client ──────────── request: 5 bytes ─────────▶ Serve
//	       ◀── value, error, status, or a socket ──
//
// A request is a number from a fixed list and has no parameters. An attacker who controls the process without rights
// can therefore only get the responses that the exporter gets.
//
// The process without rights is called the web process. Divide starts the root process as a child, and then turns the calling process into
// the web process. So the main process of the service has no rights, and it ends in time even if a call in the root process hangs. The root
// process ends when its socket is closed.
//
// A Client owns one goroutine, which receives the responses. Serve starts a goroutine for each request.
package privsep
