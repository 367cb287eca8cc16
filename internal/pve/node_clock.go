package pve

import (
	"context"
	"fmt"
	"time"
	_ "time/tzdata" // an exporter in a container has no /usr/share/zoneinfo
)

// A NodeClock is the time of a node, and its time zone.
type NodeClock struct {
	Time time.Time
	// Zone is nil if the answer has neither a known name nor an offset.
	Zone *time.Location
}

// nodeTime is the answer of /nodes/NODE/time. LocalTime is Time plus the offset of the zone (pve-manager, API2/Nodes.pm).
type nodeTime struct {
	Time      Int  `json:"time"`
	LocalTime Int  `json:"localtime"`
	Timezone  Text `json:"timezone"`
}

// ReadNodeClock asks a node for its time and its time zone.
func ReadNodeClock(ctx context.Context, api API, node string) (NodeClock, error) {
	answer, err := Read[nodeTime](ctx, api, NodePath(node, "time"))
	if err != nil {
		return NodeClock{}, err
	}
	if answer.Time.V <= 0 {
		return NodeClock{}, fmt.Errorf("the answer of %s has no time", NodePath(node, "time"))
	}
	return NodeClock{Time: UnixTime(answer.Time), Zone: answer.zone()}, nil
}

// zone returns the zone of that name, if it has the offset of the answer. Otherwise it returns a zone with just that offset: the name can
// be newer than our list of zones, and older releases of Proxmox VE read it from /etc/timezone, which need not match /etc/localtime.
func (t nodeTime) zone() *time.Location {
	name := string(t.Timezone)
	named, err := time.LoadLocation(name)
	if err != nil || name == "" || name == "Local" { // LoadLocation takes these two for UTC and for our own zone
		named = nil
	}

	offset := time.Duration(t.LocalTime.V-t.Time.V) * time.Second
	if !t.LocalTime.Known || offset.Abs() > 24*time.Hour {
		return named
	}

	if named != nil {
		if _, seconds := UnixTime(t.Time).In(named).Zone(); seconds == int(offset.Seconds()) {
			return named
		}
	}
	return time.FixedZone("", int(offset.Seconds()))
}
