// Package collector converts the state of the daemons to Prometheus metrics.
//
// Each collector has a file with its metrics, its Spec and the function that adds the samples. To write a new one, copy
// config_backup.go and add it to Specs and Sources. Collectors do no I/O: they get the state from a function in Sources, which
// returns in time even if the daemon hangs.
//
// # Files
//
//	ceph.go, ha.go, ...       a collector; further parts begin with its name, as in ceph_osd.go
//	remote*.go                what the collectors add with only a token
//	metric_set.go, state_*.go read gathered metrics back, as a MetricSet and as a cluster.State
//	faults*.go                derive the faults from these
//	core_metrics*.go          derive the series that alerts/core.yaml reads
//	scrape_*.go               run a scrape, and hold and reduce its metrics
//	last_answer.go            what an exporter with only a token knew when a node last answered
//	collector.go              lists the collectors and their sources
//
// # The four main subjects
//
// The package internal/exporter connects the sources to the collectors. alerts/core.yaml has rules for all four subjects.
//
//	subject     source, below internal/        collector      full set, in alerts/source
//	quorum      source/corosync, pve/remote    CorosyncSpec   quorum*.yaml, links.yaml
//	Ceph        source/ceph                    CephSpec       ceph-*.yaml
//	HA          pve/hawatch                    HASpec         ha*.yaml
//	migrations  source/qemu                    MigrationSpec  migration.yaml
//
// # A scrape
//
// Exporter.Scrape runs the selected collectors at the same time and merges their metrics. When the Scrape is gathered, it converts
// these metrics to a cluster.State and adds the derived metrics, which need several collectors: the faults and the forecast. A
// Reduction then removes the series that Prometheus does not need from this node. Scrape.State returns the state itself, and
// Exporter.RecentState that of the last scrape, for the status page.
//
// The goroutines of a scrape end before Exporter.Scrape returns. The only background work is CachedAnswers.Run, which the caller starts.
//
// # Words
//
//   - A source is a daemon, a file or a device from which a collector gets its data.
//   - A MetricSet has gathered metrics, for lookup by name.
//   - Copies are the cluster-wide metrics, which are the same on each node. A Reduction lets only a few nodes export them.
//   - The forecast says whether the cluster can tolerate the loss of a node, and where its HA guests would restart.
//   - The fault tracker (package faults) remembers what one scrape cannot show, such as when a node left and which guests ran on it.
//   - The pager is the Prometheus, Alertmanager and relay that Quorate installs on some nodes. The relay sends the notifications.
//   - State.SourceNode is the name of the node on which this exporter runs.
package collector
