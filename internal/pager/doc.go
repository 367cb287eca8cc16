// Package pager has the ports, paths and names that the parts of the pager share.
//
// A pager is Prometheus, Alertmanager and a relay on one node. Up to three nodes of a cluster have one. It needs no quorum, Ceph or HA. The
// Alertmanagers synchronize, so that an alert is sent once although all of them have it. The exception is a loss of quorum, which each
// pager sends.
//
//	exporters -> Prometheus -> Alertmanager -> relay -> mail, chat services, webhooks
//	                 ^              ^
//	                 +--- client ---+  <- status, history, silence, drills, the status page, the relay
//
// The parts are:
//
//   - install generates the configuration files and systemd units.
//   - relay writes the text of each message and delivers it.
//   - client is the only client of Prometheus and Alertmanager.
//   - remote finds a pager in the cluster, and connects the client to it through SSH.
//   - history reads from Prometheus what has happened.
//   - selftest sends a test alert through one pager.
//
// The relay, the client and history run in services that must not run commands on nodes, so they do not import package nodes.
package pager
