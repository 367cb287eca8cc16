package collector

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/metricname"
)

// bootTime and bootNumber both have the reason for the boot as labels. For some minutes after a reboot, Prometheus still returns the series
// of the previous boot. The labels keep a rule from joining the reason of that boot with the new one.
var (
	bootTime = NewGauge(metricname.BootTimestamp,
		"Time of the last boot of the node. reason is orderly, ha_watchdog, panic, hardware_error or unknown. "+
			"before is a fault of the last 3 minutes before an unexpected end, or empty. "+
			"journal is read, missing or unreadable; the reason is unknown unless it is read. With only a token, it is tasks: "+
			"the reason is orderly if the tasks before the boot show a shutdown.", "node", "reason", "before", "journal")
	bootNumber = NewGauge(metricname.BootID,
		"A number that is different for each boot of the node: the first 32 bits of the kernel's boot ID.", "node", "reason", "before", "journal")
	watchdogNearMiss = NewGauge(metricname.WatchdogNearMissTimestamp,
		"Last time in this boot at which an HA daemon updated the watchdog less than 10 s before it expired.", "node")
	guestKilled = NewGauge(metricname.GuestOOMKillTimestamp,
		"Last time in this boot at which the kernel killed the guest for lack of memory. Present for a day.", "node", "id")
	serviceFailed = NewGauge("quorate_service_failed",
		"1 if corosync, chrony or a service of Proxmox VE has failed and has not started since, otherwise 0. "+
			"A stop with systemd is no failure, unless chrony stays stopped while it is enabled. "+
			"Absent if the recent journal of this boot has nothing about the service. With only a token, it has "+
			"chrony, pve-ha-crm, pve-notify-worker and pvescheduler, and pvestatd while that reports nothing.", "node", "daemon")
)

// BootSpec returns the collector of what the node's journal shows.
func BootSpec() Spec {
	return Spec{
		Name: "boot", Scope: Node,
		Help:     "From the journal of this node: the reason for its boot, near resets by the watchdog, failed services, and guests killed for lack of memory.",
		Families: []*Family{bootTime, bootNumber, watchdogNearMiss, guestKilled, serviceFailed},
		Has:      func(s Sources) bool { return s.Boot != nil },
		Lacks:    "no Proxmox VE or no journalctl on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			v, err := s.Boot(ctx)
			if v.Booted.IsZero() {
				return err
			}

			labels := []string{v.Node, string(v.Why.Reason), string(v.Why.Before), string(v.Why.Journal)}
			m.Add(bootTime, float64(v.Booted.Unix()), labels...)
			m.Add(bootNumber, float64(v.Number), labels...)
			if !v.NearMiss.IsZero() {
				m.Add(watchdogNearMiss, float64(v.NearMiss.Unix()), v.Node)
			}

			m.daemons = v.Daemons
			m.addFailedServices(v, s.Open)

			for id, at := range v.Killed {
				m.Add(guestKilled, float64(at.Unix()), v.Node, id)
			}
			return err
		},
	}
}

// ClusterBoots returns the boot of the exporter's node, if it is known.
func (f MetricSet) ClusterBoots() (all []cluster.Boot) {
	for b, at := range f.Each(bootTime.Name) {
		why := bootreason.SummaryOf(b.Label("reason"), b.Label("before"), b.Label("journal"))
		all = append(all, cluster.Boot{Node: b.Label("node"), At: time.Unix(int64(at), 0), Why: why})
	}
	return all
}

// ClusterGuestFailures returns the guests of the exporter's node whose start has failed, or that were killed for lack of memory. A guest is
// left out if a task has started it after that failure.
func (f MetricSet) ClusterGuestFailures() (all []cluster.GuestFailure) {
	started := f.By(guestStarted.Name, "id")
	add := func(s Series, at float64, cause string) {
		if at >= started[s.Label("id")] {
			all = append(all, cluster.NewGuestFailure(s.Label("id"), s.Label("node"), cause, time.Unix(int64(at), 0)))
		}
	}
	for s, at := range f.Each(guestStartFailed.Name) {
		add(s, at, s.Label("cause"))
	}
	for s, at := range f.Each(guestKilled.Name) {
		add(s, at, cluster.OutOfMemory)
	}

	// The journal shows only the kills of this boot. The fault tracker remembers an earlier one while the guest stays off.
	inJournal := f.By(guestKilled.Name, "id")
	for s, at := range f.Each(guestOffAt.Name) {
		if at > 0 && s.Label("cause") == cluster.OutOfMemory && inJournal[s.Label("id")] == 0 {
			add(s, at, cluster.OutOfMemory)
		}
	}
	return all
}
