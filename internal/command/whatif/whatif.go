// Package whatif is `quorate what-if`: it reads a cluster, and reports the forecast for the loss of nodes and
// OSDs. It changes nothing.
package whatif

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A Report has the forecast for each failure that was asked for.
type Report struct {
	At        time.Time  `json:"at"`
	Cluster   string     `json:"cluster"`
	Forecasts []Forecast `json:"forecasts"`
	NotRead   []string   `json:"notRead,omitempty"`
}

// A Forecast says what happens if some nodes and OSDs fail at the same time.
type Forecast struct {
	Nodes     []string          `json:"nodes,omitempty"`
	OSDs      []int             `json:"osds,omitempty"` // single OSDs that fail, in addition to those on Nodes
	Tolerated bool              `json:"tolerated"`      // false if the cluster does not survive, or if that is unknown
	Unknown   string            `json:"unknown,omitempty"`
	Reasons   []cluster.Problem `json:"reasons,omitempty"` // why the cluster does not survive
	Guests    []forecast.Guest  `json:"guests"`
	Ceph      *Ceph             `json:"ceph,omitempty"` // missing if no OSD is lost
}

// Ceph is what a failure does to the data in Ceph.
type Ceph struct {
	Available *bool             `json:"available,omitempty"` // whether all data stays available; nil if unknown
	Rebuilds  []cluster.Rebuild `json:"rebuilds"`            // how Ceph would restore the lost copies; nil if unknown
}

// OK reports whether the outcome of each failure is known, and the cluster either survives it or the user has accepted all its risks.
func (r *Report) OK() bool {
	return !slices.ContainsFunc(r.Forecasts, func(f Forecast) bool {
		return f.Unknown != "" || slices.ContainsFunc(f.Reasons, func(p cluster.Problem) bool { return !p.Accepted })
	})
}

// Run returns the forecast for the simultaneous loss of all named nodes and OSDs. An OSD is named as osd.4 or 4. Without names, Run returns
// a separate forecast for the loss of each online node.
func Run(ctx context.Context, c *operation.Cluster, names []string) (*Report, error) {
	members, err := c.Members(ctx)
	if err != nil {
		return nil, err
	}
	s := c.StateReader().Read(ctx, members)
	failure, err := parseFailure(s, names)
	if err != nil {
		return nil, err
	}
	if len(s.Nodes) == 1 {
		return nil, errors.New("the cluster has only one node, so no guest can fail over")
	}

	c.LocateQDevice(ctx, &s)
	r := &Report{At: s.At, Cluster: s.Name}

	// Read Ceph and the needs of the guests in parallel. ReadFailover changes s, so the goroutine gets a copy.
	var layoutErr error
	var reads sync.WaitGroup
	ceph := s.Ceph
	stateCopy := s
	reads.Go(func() {
		layoutErr = c.ReadLayout(ctx, ceph)
		if len(names) == 0 {
			c.ReadAllNeeded(ctx, stateCopy)
		} else {
			failure = c.AskCeph(ctx, ceph, failure)
		}
	})
	if s.Guests != nil {
		c.ReadFailover(ctx, &s)
		c.ReadHAManagers(ctx, &s)
	}
	reads.Wait()

	if layoutErr != nil {
		r.NotRead = append(r.NotRead, layoutErr.Error())
	}
	if s.Failover != nil && s.Failover.Unread != nil {
		r.NotRead = append(r.NotRead, strings.Split(s.Failover.Unread.Error(), "\n")...)
	}

	if len(names) > 0 {
		r.Forecasts = []Forecast{newForecast(s, failure, forecast.Of(s, failure))}
		return r, ctx.Err()
	}
	for _, l := range forecast.Losses(s) {
		r.Forecasts = append(r.Forecasts, newForecast(s, forecast.NodeFailure(s, l.Node), l))
	}
	return r, ctx.Err()
}

// parseFailure converts the names of nodes and OSDs to a failure. It returns an error if one of them does not exist, or is already down.
func parseFailure(s cluster.State, names []string) (f forecast.Failure, err error) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		n, isNode := s.Node(name)
		if id, err := pve.ParseOSDID(name); err == nil && !isNode {
			if err := checkOSD(s, id); err != nil {
				return f, err
			}
			f.OSDs = append(f.OSDs, int(id))
			continue
		}
		switch {
		case !isNode:
			return f, &operation.UsageError{Text: operation.NoSuchNodeText(name, s.NodeNames()) + "; write an OSD as osd.N"}
		case !n.Online:
			return f, fmt.Errorf("%s is offline already; `quorate status` shows what has happened", name)
		}
		f.Nodes = append(f.Nodes, name)
	}
	f.OSDs = slices.Compact(slices.Sorted(slices.Values(f.OSDs)))
	return f, nil
}

// checkOSD returns an error unless an OSD is up.
func checkOSD(s cluster.State, id pve.OSDID) error {
	switch {
	case s.Ceph != nil && s.Ceph.Absent:
		return &operation.UsageError{Text: fmt.Sprintf("%s does not exist: the cluster has no Ceph", id)}
	case !s.Ceph.Runs():
		return fmt.Errorf("cannot read %s: %w", id, s.Unread[cluster.PartCeph])
	}
	i := slices.IndexFunc(s.Ceph.OSDs, func(o pve.OSD) bool { return o.ID == int(id) })
	switch {
	case i < 0:
		return &operation.UsageError{Text: fmt.Sprintf("%s does not exist; `ceph osd tree` lists the OSDs", id)}
	case !s.Ceph.OSDs[i].Up:
		return fmt.Errorf("%s is down already; `quorate status` shows what has happened", id)
	}
	return nil
}

func newForecast(s cluster.State, failure forecast.Failure, l forecast.Loss) Forecast {
	f := Forecast{
		Nodes:     failure.Nodes,
		OSDs:      failure.OSDs,
		Tolerated: len(l.Reasons) == 0 && l.Unknown == "",
		Unknown:   cmp.Or(l.Unknown, l.AlsoUnknown),
		Reasons:   l.Reasons,
		Guests:    l.Guests,
	}
	if len(forecast.LostOSDs(s.Ceph, failure)) == 0 {
		return f
	}
	f.Ceph = &Ceph{}
	if s.Ceph.Layout != nil {
		// Start from an empty slice, because nil means "unknown".
		f.Ceph.Rebuilds = append([]cluster.Rebuild{}, forecast.RebuildsAfter(s.Ceph, failure)...)
	}

	// One reason is enough to say that data is unavailable. To say that all data stays available, there must be no reason and no
	// unknown part. Otherwise Available stays nil.
	if reasons, unknown := forecast.CephLoss(s, failure); len(reasons) > 0 || unknown == "" {
		f.Ceph.Available = new(len(reasons) == 0)
	}
	return f
}
