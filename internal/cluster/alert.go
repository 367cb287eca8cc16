package cluster

import (
	"cmp"
	"time"
)

// An Alert is an alert of the pager. It fires, or it is pending: something is down, but has not been down for long enough.
type Alert struct {
	Code     Code      `json:"name"`
	Severity Severity  `json:"severity"`
	Node     string    `json:"node,omitempty"`
	Daemon   string    `json:"daemon,omitempty"`  // the Ceph daemon that it is about
	Object   string    `json:"object,omitempty"`  // what it is about besides Node, Daemon and Guest: a disk, port, link, storage, …
	Detail   string    `json:"detail,omitempty"`  // the storage, local pool, health check or replication job that it is about
	Network  string    `json:"network,omitempty"` // the network that it is about
	Reason   string    `json:"reason,omitempty"`  // why that network is down, if it is known
	DiskUse  string    `json:"diskUse,omitempty"` // Disk.Use of the disk that it is about
	Guest    Guest     `json:"guest,omitzero"`
	Summary  string    `json:"summary"`
	Since    time.Time `json:"since"`
	OnlySeen bool      `json:"onlySeen,omitempty"` // Since is when the fault was first seen; it can be older
	Firing   bool      `json:"firing"`
	Silenced bool      `json:"silenced,omitempty"`
	// Inhibited is true if Alertmanager suppresses the alert as an effect of another one.
	Inhibited bool `json:"inhibited,omitempty"`
	// Topic is the value of the alert's label "subject", such as ceph, ha or hardware.
	Topic string `json:"topic,omitempty"`
	// Stale is true if Prometheus has not evaluated the alert for more than a minute, for example after its own restart.
	Stale bool `json:"stale,omitempty"`
	// EventAt is the time of the boot, or of the last such event, for an alert about the past. It is zero if unknown.
	EventAt time.Time `json:"eventAt,omitzero"`
	// Repaired is true if the alert is about a network that works again.
	Repaired bool `json:"repaired,omitempty"`
}

// Subject returns the guest, daemon or node that the alert is about, or "" if it is about the whole cluster.
func (a Alert) Subject() string { return cmp.Or(a.Guest.ID, a.Daemon, a.Node) }

// SetRepaired marks an alert whose network works again. The alert keeps firing for 2 minutes, to inhibit the alerts of its effects.
func (a *Alert) SetRepaired() {
	a.Repaired = true
	a.Severity = Warning
	a.Summary = CephNetworkName(a.Network)
	if a.Node != "" {
		a.Summary += " of " + a.Node
	}
	a.Summary += " works again, and its alert ends within 2 minutes"
}
