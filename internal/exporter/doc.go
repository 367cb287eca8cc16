// Package exporter is the program behind `quorate serve`. It reads the daemons and files of a node and the API of Proxmox VE, and
// serves metrics and the status page over HTTP. This package connects the sources, the collectors and the server.
//
// # Two processes
//
// If root starts the program, Program.Run splits it into two processes (package privsep). The root process (Config.ServeRoot) reads
// what needs root's rights: corosync, QEMU, the disks, the journal and the files in /etc/pve. The web process has no rights. It runs
// the other sources (Config.Open), the collectors and the HTTP server, and gets the data of the root process through a fixed list of
// requests. If another user starts the program, both parts run in one process and use the same requests.
//
// # Goroutines
//
// Each of the two parts has a Sources. A source that works in the background adds a function with Sources.Loop. Sources.Start runs
// these functions until the program ends.
//
// # Words
//
//   - A source is a daemon, a file or a device from which the exporter reads.
//   - A remote exporter is not on a node. It reads the cluster through the API, with a token.
//   - The pager is the Prometheus, Alertmanager and relay that Quorate installs on some nodes. The relay sends the notifications.
//   - The forecast says whether the cluster can tolerate the loss of a node, and where its HA guests would restart.
//   - A tracker remembers past events across restarts of the exporter. There is one for faults, such as the loss of a node, and one
//     for failed backups.
//   - The web configuration is the file of exporter-toolkit with the TLS settings and the users.
package exporter
