package ceph

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// placementInterval is the time between two reads of the CRUSH map, for which Proxmox VE runs crushtool. A result counts twice as long.
	placementInterval = 15 * time.Minute
	// placementRetry replaces it after an error, and if a pool has a rule that the last map lacks.
	placementRetry = 2 * time.Minute
)

// A placement is what the CRUSH map says about the hosts of the copies. The API does not list the OSDs of a PG.
type placement struct {
	hosts   []string            // the buckets of the type host
	spreads map[string]bool     // whether a rule puts each copy on another host, by its name
	classes map[string][]string // of each rule, the device classes that it takes from the root default; "" stands for all
}

// parsePlacement reads the output of `crushtool -d`. A rule counts as spreading only in its usual form, with one step emit.
func parsePlacement(text string) placement {
	hostOrLarger := []string{hostDomain, "chassis", "rack", "row", "pdu", "pod", "room", "datacenter", "zone", "region"}
	p := placement{spreads: map[string]bool{}, classes: map[string][]string{}}
	rule := ""
	choosesHosts := false // the last step that chooses takes one OSD in each host or larger bucket

	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == hostDomain:
			p.hosts = append(p.hosts, words[1])
		case words[0] == "rule":
			rule = words[1]
			choosesHosts = false
		case words[0] != "step":
		case slices.Equal(words[1:], []string{"take", "default"}):
			p.classes[rule] = append(p.classes[rule], "")
		case slices.Equal(words[1:len(words)-1], []string{"take", "default", "class"}):
			p.classes[rule] = append(p.classes[rule], words[len(words)-1])
		case strings.HasPrefix(words[1], "choose"):
			choosesHosts = words[1] == "chooseleaf" && slices.Contains(hostOrLarger, words[len(words)-1])
		case words[1] == "emit":
			_, hasEmitted := p.spreads[rule]
			p.spreads[rule] = choosesHosts && !hasEmitted
		}
	}
	return p
}

// hostsNeeded returns MgrPart.HostsNeeded. It is nil unless each PG has all its copies where its rule puts them, on different hosts. If a
// pool needs all its copies, the result has only the hosts that the rule of that pool is known to take.
func (p placement) hostsNeeded(pgs pve.CephPGMap, lists *apiLists) map[string]bool {
	if len(pgs.States) == 0 || len(lists.pools) == 0 {
		return nil
	}
	for _, s := range pgs.States {
		isInPlace := hasBit(s.Name, "active") && hasBit(s.Name, "clean") && !hasBit(s.Name, "remapped") && !hasBit(s.Name, "stale")
		if !isInPlace || hasBit(s.Name, "undersized") {
			return nil
		}
	}

	needsAllCopies := false
	var neededClasses []string
	for _, pool := range lists.pools {
		if pool.Size <= pool.MinSize {
			needsAllCopies = true
			neededClasses = append(neededClasses, p.classes[pool.Rule]...)
		}
	}

	mayShareHost := slices.ContainsFunc(lists.pools, func(pool pve.Pool) bool { return !p.spreads[pool.Rule] })
	if mayShareHost && !needsAllCopies {
		return nil
	}

	needed := map[string]bool{}
	for _, o := range lists.tree.OSDs {
		if o.In && !o.Up { // the states of the PGs follow some seconds later
			return nil
		}

		switch {
		case !o.Up || !slices.Contains(p.hosts, o.Node):
		case !needsAllCopies:
			needed[o.Node] = false
		case o.In && (slices.Contains(neededClasses, "") || slices.Contains(neededClasses, o.Class)):
			needed[o.Node] = true
		}
	}
	return needed
}

// A placementCache has the last placement, which is read in the background. Only a scrape in which Ceph has answered starts a read.
type placementCache struct {
	requests chan placementRequest // without a buffer, so that a request is dropped while a read runs
	last     atomic.Pointer[placementResult]
}

type placementRequest struct {
	api    API
	status apiStatus
}

type placementResult struct {
	placement // empty after an error
	readAt    time.Time
}

// get returns the last placement if it is recent, and starts a read if one is due. It does not wait.
func (c *placementCache) get(api API, status apiStatus, pools []pve.Pool) placement {
	var last placementResult
	if stored := c.last.Load(); stored != nil {
		last = *stored
	}

	age := time.Since(last.readAt)
	lacksRule := slices.ContainsFunc(pools, func(p pve.Pool) bool {
		_, has := last.spreads[p.Rule]
		return !has
	})
	if age >= placementInterval || lacksRule && age >= placementRetry {
		select {
		case c.requests <- placementRequest{api, status}:
		default:
		}
	}

	if age > 2*placementInterval {
		return placement{}
	}
	return last.placement
}

// Run reads the CRUSH map when that is due, until ctx ends. Without it, no snapshot has MgrPart.HostsNeeded. log gets the errors.
func (c *APIClient) Run(ctx context.Context, log *source.ChangeLog) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case r := <-c.placement.requests:
			limited, cancel := context.WithTimeout(ctx, apiTimeout)
			text, err := readList[string](limited, r.api, r.status, "crush")
			cancel()

			log.Report(err)
			c.placement.last.Store(&placementResult{parsePlacement(text), time.Now()})
		}
	}
}
