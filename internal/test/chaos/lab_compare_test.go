package chaos

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// longestDifference is the time for which the model and a lab may differ. Their scrapes, rules and rounds of HA have other phases.
const longestDifference = time.Minute

// comparedSeries returns what the model and a lab must both report, by its name.
func comparedSeries() map[string]string {
	// Whether a series ends during a restart of Prometheus, and so stays for 5 minutes, depends on the phase of its scrape.
	fresh := func(by, selector string) string {
		return fmt.Sprintf("max by (%s) (last_over_time(%s[20s]))", by, selector)
	}
	return map[string]string{
		"quorum":        fresh("instance", "pve_cluster_quorum"),
		"votes":         fresh("instance", "corosync_total_votes"),
		"member":        fresh("instance, node", "corosync_member_up"),
		"link":          fresh("instance, peer, link", "corosync_link_connected"),
		"guest":         fresh("id, node", "quorate:guest_up"),
		"HA state":      fresh("id, state", "cluster_id_state:pve_ha_state:max"),
		"source":        fresh("instance, source", `quorate_source_up{source=~"corosync|ceph|ceph_mgr"}`),
		"OSD up":        fresh("ceph_daemon", "ceph_osd_up"),
		"OSD in":        fresh("ceph_daemon", "ceph_osd_in"),
		"monitor":       fresh("ceph_daemon", "ceph_mon_quorum_status"),
		"PGs inactive":  fresh("", "cluster:ceph_pg_inactive:sum") + " > bool 0",
		"alert of node": fresh("alertname, node, guests", `ALERTS{alertname=~"Node(Down|CorosyncDown)", alertstate="firing"}`),
	}
}

// A course has the values of series at each usualInterval from the start of a lab, as texts. A series without a value has "".
type course map[string][]string

const courseStart = warmUp - time.Minute

func courseSteps(p plan) int { return int((p.end() - courseStart) / usualInterval) }

func (c course) set(p plan, series string, step int, value float64) {
	if c[series] == nil {
		c[series] = make([]string, courseSteps(p))
	}
	c[series][step] = fmt.Sprint(value)
}

// readModel plays a plan in simulated time.
func readModel(t *testing.T, b *bundle, p plan) course {
	t.Helper()
	c := course{}
	playThen(t, b, p, options{skipViews: true}, func(t *testing.T, s *sequence) error {
		for name, expr := range comparedSeries() {
			steps, err := s.monitors[0].prometheus.steps(t.Context(), expr, s.start.Add(courseStart), usualInterval, courseSteps(p))
			if err != nil {
				t.Fatal(err)
			}
			for i, vector := range steps {
				for _, sample := range vector {
					c.set(p, name+" "+sample.Metric.String(), i, sample.F)
				}
			}
		}
		return nil
	})
	return c
}

// compare returns a line for each series that has other values than in the model for too long.
func (s *labSequence) compare(ctx context.Context, modelled course) (differences []string, err error) {
	from := s.start.Add(courseStart)
	period := v1.Range{Start: from, End: from.Add(time.Duration(courseSteps(s.plan)-1) * usualInterval), Step: usualInterval}
	measured := course{}
	for name, expr := range comparedSeries() {
		value, _, _, err := s.api.QueryRange(ctx, expr, period)
		if err != nil {
			return nil, err
		}
		matrix, _ := value.(model.Matrix) // a range query returns nothing else
		for _, series := range matrix {
			for _, v := range series.Values {
				step := int(v.Timestamp.Time().Sub(from).Round(usualInterval) / usualInterval)
				measured.set(s.plan, name+" "+labelsOf(series.Metric).String(), step, float64(v.Value))
			}
		}
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(modelled)), maps.Keys(measured))
	slices.Sort(names)
	none := make([]string, courseSteps(s.plan))
	for _, name := range slices.Compact(names) {
		inModel, inLab := append(modelled[name], none...), append(measured[name], none...)
		if step, n := longestRun(inModel[:len(none)], inLab); time.Duration(n-1)*usualInterval > longestDifference {
			at, lasts := courseStart+time.Duration(step)*usualInterval, time.Duration(n)*usualInterval
			differences = append(differences, fmt.Sprintf("at %s for %s: %s is %q, in the model %q", at, lasts, name, inLab[step], inModel[step]))
		}
	}
	return differences, nil
}

// longestRun returns the start and the length of the longest part in which two lists differ.
func longestRun(a, b []string) (start, length int) {
	n := 0
	for i := range a {
		if n++; a[i] == b[i] {
			n = 0
		}
		if n > length {
			start, length = i+1-n, n
		}
	}
	return start, length
}
