// Package install makes the files of a pager: the Prometheus, Alertmanager and relay that Quorate runs on up to three nodes of a cluster.
//
// The input is a [Config] with the nodes, the number of guests, the user's [Settings] and the user's changes to the alerts. The output is a
// list of [File] for one node: the configuration of Prometheus and Alertmanager, the rules, and the systemd units.
// The caller installs them.
//
// A [Follower] runs on each node with a pager, and keeps Prometheus' list of targets equal to the members of the cluster. It runs in the
// caller's goroutine. Only its read of the members has a goroutine of its own, because a read of /etc/pve can hang.
//
// The package uses these words:
//   - relay: the service that receives the webhooks of Alertmanager, and sends the messages.
//   - lean: in a large cluster, Prometheus stores only the series that rules, dashboards and commands read.
//   - own rules: the rules that the user has added, as opposed to the shipped ones.
//   - remote store: the target of Prometheus' remote write.
package install
