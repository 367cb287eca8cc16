package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	allNodesAndGuests = ""
	// runningStep is the resolution of the time that a guest has run, on a day with a start or a stop.
	runningStep = 5 * time.Minute
)

// A runningTime is how long a node or guest was seen to work.
type runningTime struct {
	name string
	ran  time.Duration
}

// A listing has the uptime of each node and guest at one time.
type listing struct {
	at      time.Time
	uptimes map[thing]time.Duration
}

// readRunningTimes returns the running time of the node or guest with a label id, or of allNodesAndGuests.
//
// The status of 500 guests has 86 million samples in a month. But one uptime a day shows that most of them have run all day. So only the
// other days of a guest are counted in Prometheus.
func (o *outageReader) readRunningTimes(p Period, id string, outages map[thing][]Outage) (map[thing]*runningTime, error) {
	part, matcher := 24*time.Hour, `id!=""`
	expected := slices.Collect(maps.Keys(outages)) // also if no listing has them
	if id != allNodesAndGuests {
		part, matcher = 7*24*time.Hour, idMatcher(id) // for one series, a request costs more than the samples of a day
		expected = nil
		for _, s := range o.sight {
			expected = append(expected, thing{s.label("cluster"), id})
		}
	}
	listings, times, err := o.readListings(p, part, matcher)
	if err != nil {
		return nil, err
	}
	for _, key := range expected {
		if times[key] == nil {
			times[key] = &runningTime{}
		}
	}

	withQuorum := map[string][]span{} // by cluster
	for key := range times {
		if _, isKnown := withQuorum[key.cluster]; !isKnown {
			withQuorum[key.cluster] = o.withData(key.cluster, sawQuorum)
		}
	}

	for i, last := range listings[:len(listings)-1] {
		from, to := listings[i+1].at, last.at
		possible := map[thing]time.Duration{} // of those that have not run all the time
		for key, t := range times {
			seen := withQuorum[key.cluster]
			most := timeWithin(seen, from, to)
			for _, one := range outages[key] {
				if one.Counts {
					most -= timeWithin(seen, later(one.Start, from), earlier(one.End, to))
				}
			}

			switch {
			case most <= 0:
			case last.uptimes[key] >= to.Sub(from):
				t.ran += most
			default:
				possible[key] = most
			}
		}

		counted, err := o.countRunning(possible, from, to)
		if err != nil {
			return nil, err
		}
		for key, most := range possible {
			times[key].ran += min(counted[key], most)
		}
	}
	return times, nil
}

func idMatcher(id string) string { return fmt.Sprintf("id=%q", id) }

// readListings returns a listing for the end of each part of a period and for its start, newest first. The map has an entry with the last
// name for all that were listed, except templates.
func (o *outageReader) readListings(p Period, part time.Duration, matcher string) (all []listing, _ map[thing]*runningTime, _ error) {
	times := map[thing]*runningTime{}
	isTemplate := map[thing]bool{}
	start := earlier(later(p.From, o.from), p.To)
	for at := p.To; ; at = later(at.Add(-part), start) {
		found, err := o.vector(o.ctx, "max by (cluster, id) "+withQuorum(withAnyPrefix(metricname.PVEUptimeSeconds, matcher)), at)
		if err != nil {
			return nil, nil, err
		}

		l := listing{at: at, uptimes: make(map[thing]time.Duration, len(found))}
		lacksName := false
		for _, s := range found {
			key := keyOfGuest(span{labels: s.Metric})
			l.uptimes[key] = time.Duration(s.Value) * time.Second
			if times[key] == nil {
				times[key] = &runningTime{}
			}
			lacksName = lacksName || times[key].name == "" && !strings.HasPrefix(key.id, nodePrefix)
		}
		all = append(all, l)

		if lacksName {
			named, err := o.vector(o.ctx, "group by (cluster, id, name, template) "+withQuorum(withAnyPrefix(metricname.PVEGuestInfo, matcher)), at)
			if err != nil {
				return nil, nil, err
			}
			for _, s := range named {
				if key := keyOfGuest(span{labels: s.Metric}); times[key] != nil && times[key].name == "" {
					times[key].name = string(s.Metric["name"])
					isTemplate[key] = s.Metric["template"] == "1"
				}
			}
		}

		if !at.After(start) {
			maps.DeleteFunc(times, func(key thing, _ *runningTime) bool { return isTemplate[key] })
			return all, times, nil
		}
	}
}

// countRunning returns how long some nodes and guests had the status online or running between two times.
func (o *outageReader) countRunning(things map[thing]time.Duration, from, to time.Time) (map[thing]time.Duration, error) {
	var ids []string
	for key := range things {
		ids = append(ids, key.id)
	}
	slices.Sort(ids)

	counted := map[thing]time.Duration{}
	for some := range slices.Chunk(slices.Compact(ids), guestsPerQuery) {
		// Most of these guests are off. The comparison drops their samples before the join, which halves the cost.
		up := withQuorum(withAnyPrefix(metricname.PVEUp, oneOf("id", some...)) + " == 1")
		found, err := o.vector(o.ctx, fmt.Sprintf("sum_over_time((max by (cluster, id) %s)[%s:%s])", up, seconds(to.Sub(from)), seconds(runningStep)), to)
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			counted[keyOfGuest(span{labels: s.Metric})] = time.Duration(s.Value) * runningStep
		}
	}
	return counted, nil
}

// seconds returns a duration of at least a second for a query.
func seconds(d time.Duration) string { return fmt.Sprintf("%ds", max(d/time.Second, 1)) }
