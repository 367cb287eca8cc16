package cluster

import "time"

// An AlertState is what the pager of a cluster reports: the Prometheus and Alertmanager that run on a node. Its alerts add how long a fault has
// lasted, which a State of one moment does not show.
type AlertState struct {
	Node     string         `json:"node,omitempty"` // where the pager runs; "" for the node that was read
	Alerts   []Alert        `json:"alerts"`
	Lost     []LastSeen     `json:"lostGuests,omitempty"` // guests that went down with their node
	Shutdown time.Time      `json:"shutdown,omitzero"`    // see State.Shutdown
	Boots    []Boot         `json:"boots,omitempty"`
	Failures []GuestFailure `json:"guestFailures,omitempty"`
	// Absences, RingChanged and Ended mean the same as in State, but combine the facts of all exporters.
	Absences    []Absence  `json:"absences,omitempty"`
	RingChanged time.Time  `json:"ringChanged,omitzero"`
	Ended       []GuestEnd `json:"endedGuests,omitempty"`
	Ran         []LastSeen `json:"ranGuests,omitempty"` // guests that ran on the absent nodes
	Sight       Sight      `json:"sight,omitzero"`
	// MayStayOff has the IDs of some HA guests in Ran. For each, the exporters forecast that HA will not or may not restart it.
	MayStayOff []string `json:"mayStayOff,omitempty"`
	// Broken is the error if Alertmanager cannot be read. The silences are unknown then, and this pager may be unable to send messages.
	Broken string `json:"broken,omitempty"`
}

// A Sight says from which sources the pager has current data. An alert keeps firing while its data is missing, so without current data it
// can be about a fault that is over.
type Sight struct {
	Answering []string `json:"answering,omitempty"` // nodes whose exporter has answered the last scrape
	Reset     []string `json:"reset,omitempty"`     // the nodes in Answering that have rebooted and have not joined the cluster
	Starting  bool     `json:"starting,omitempty"`  // the pager has started in the last 90 s
	// The Missed fields name the sources that the pager could not read at some time in the last one or two minutes. They look back that far
	// because an alert can keep firing for that long after its data is back.
	MissedNodes  []string `json:"missedNodes,omitempty"`
	MissedCeph   bool     `json:"missedCeph,omitempty"`
	MissedQuorum bool     `json:"missedQuorum,omitempty"` // no node with quorum could be read
}
