// Package whatif is `quorate what-if`: it reads a cluster, and reports the forecast for the loss of nodes and
// OSDs. It changes nothing.
package whatif

import (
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
	At        time.Time         `json:"at"`
	Cluster   string            `json:"cluster"`
	Forecasts []forecast.Answer `json:"forecasts"`
	NotRead   []string          `json:"notRead,omitempty"`
}

// OK reports whether the outcome of each failure is known, and the cluster either survives it or the user has accepted all its risks.
func (r *Report) OK() bool {
	return !slices.ContainsFunc(r.Forecasts, func(f forecast.Answer) bool {
		return f.Unknown != "" || slices.ContainsFunc(f.Reasons, func(p cluster.Problem) bool { return !p.Accepted })
	})
}

var errOneNode = errors.New("the cluster has only one node, so no guest can fail over")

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
		return nil, errOneNode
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
		r.Forecasts = []forecast.Answer{forecast.AnswerOf(s, failure, forecast.Of(s, failure))}
		return r, ctx.Err()
	}
	for _, l := range forecast.Losses(s) {
		r.Forecasts = append(r.Forecasts, forecast.AnswerOf(s, forecast.NodeFailure(s, l.Node), l))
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
