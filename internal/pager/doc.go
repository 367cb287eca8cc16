// Package pager has the ports, paths and names that the parts of the pager share.
//
// A pager is Prometheus, Alertmanager and a relay on one node. Up to three nodes of a cluster have one. It needs no quorum, Ceph or HA. The
// Alertmanagers synchronize, so that an alert is sent once although all of them have it. The exception is a loss of quorum, which each
// pager sends.
//
//	exporters -> Prometheus -> Alertmanager -> relay -> mail, chat services, webhooks
//	                 ^              ^
//	                 +---- prom ----+  <- status, history, silence, drills, the status page, the relay
//
// The parts are:
//
//   - install generates the configuration files and systemd units.
//   - relay writes the text of each message, and sends it with package notify.
//   - remote finds a pager in the cluster, and connects a prom.Client to it through SSH.
//   - selftest sends a test alert through one pager.
//
// The relay is a service that must not run commands on nodes, so it does not import package nodes.
package pager
