package collector

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

// Limits of the probes that the status page shows. By default, a link has one probe a second.
const (
	recentProbeAge   = time.Minute
	recentProbeCount = 60
)

// recentProbes keeps the last probes of each link for the status page. The metrics cannot serve that purpose: they count since the exporter
// started, so a single scrape does not show the current latency or loss.
type recentProbes struct {
	mu     sync.Mutex
	byLink map[cluster.Link][]probeResult
}

type probeResult struct {
	at   time.Time
	rtt  time.Duration
	lost bool
}

func (r *recentProbes) add(peer string, link int, p probeResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := cluster.Link{Peer: peer, Number: strconv.Itoa(link)}
	all := append(r.byLink[l], p)
	r.byLink[l] = all[max(len(all)-recentProbeCount, 0):]
}

func (r *recentProbes) forget(peer string, link int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byLink, cluster.Link{Peer: peer, Number: strconv.Itoa(link)})
}

// summary returns the sent and lost probes and the median round-trip time of each link. Links without a recent probe are left out.
func (r *recentProbes) summary(now time.Time) map[cluster.Link]cluster.LinkProbes {
	r.mu.Lock()
	defer r.mu.Unlock()

	all := map[cluster.Link]cluster.LinkProbes{}
	for l, results := range r.byLink {
		var sum cluster.LinkProbes
		var times []time.Duration
		for _, p := range results {
			if now.Sub(p.at) > recentProbeAge {
				continue
			}
			sum.Sent++
			if p.lost {
				sum.Lost++
			} else {
				times = append(times, p.rtt)
			}
		}

		if len(times) > 0 {
			slices.Sort(times)
			sum.RTT = times[len(times)/2]
		}
		if sum.Sent > 0 {
			all[l] = sum
		}
	}
	return all
}
