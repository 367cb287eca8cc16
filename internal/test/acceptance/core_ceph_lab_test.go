package acceptance

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestLabTheCoreTellsCephsRoutineFromItsFaults runs in real time, because the exporter's judgements do.
func TestLabTheCoreTellsCephsRoutineFromItsFaults(t *testing.T) {
	testkit.ReleaseOnly(t)
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true, Prometheus: []lab.Pace{1}})
	p := startPagingOf(t, l, 1, alerts.Core())
	p.awaitResult(t, `max(quorate_ceph_pgs_unavailable) == 0`)

	writer := []string{"rados", "-c", l.CephConf(), "bench", "3600", "write", "-p", "rbd", "-b", "4096", "-t", "1", "--no-cleanup"}
	if err := l.StartDaemon(t.Context(), lab.Daemon{Node: 1, Name: "ceph-writer", Argv: writer}); err != nil {
		t.Fatal(err)
	}

	t.Run("a split and a merge send nothing", func(t *testing.T) {
		p.resizePool(t, 64)
		p.resizePool(t, 32)
		p.awaitResult(t, `max(max_over_time(ceph_pg_total[30s]) - min_over_time(ceph_pg_active[30s])) == 0`)

		if len(p.query(t, `max_over_time((ceph_pg_total - ceph_pg_active)[1h:15s]) > 0`)) == 0 {
			t.Error("no scrape has seen an inactive PG, so the test shows nothing")
		}
		if fired := p.query(t, `max_over_time(ALERTS{subject="ceph", alertstate="firing"}[1h])`); fired != nil {
			t.Errorf("these alerts have fired: %v", fired)
		}
	})

	t.Run("a pool below min_size", func(t *testing.T) {
		began := time.Now()
		p.inject(t, "pgs-inactive", "4")
		p.awaitNotification(t, began, "firing", "CephPGsInactive")
		p.heal(t, "pgs-inactive")
		p.awaitNotification(t, began, "resolved", "CephPGsInactive")
	})

	t.Run("the OSDs of a host flap", func(t *testing.T) {
		began := time.Now()
		for range 3 {
			p.inject(t, "host-down", "3")
			p.awaitResult(t, `max(sum by (instance) (ceph_osd_up)) == 4`)
			p.heal(t, "host-down")
			p.awaitResult(t, `min(sum by (instance) (ceph_osd_up)) == 6`)
		}
		if a := p.awaitNotification(t, began, "firing", "CephOSDFlapping"); a.Labels["node"] != "pve3" {
			t.Errorf("the alert is %+v", a)
		}
	})

	// The fault stops an OSD that stays up in the OSD map. After a change of min_size, the PGs peer again, and wait for it.
	t.Run("PGs hang in peering", func(t *testing.T) {
		p.awaitResult(t, `absent(ALERTS{alertname="CephPGsInactive"})`)
		began := time.Now()
		p.inject(t, "slow-ops")
		p.ceph(t, "osd pool set rbd min_size 1")
		p.awaitNotification(t, began, "firing", "CephPGsInactive")
		p.awaitResult(t, `min_over_time(ceph_pg_peering[1m]) > 0`)
	})
}

// resizePool changes the number of PGs of the pool rbd, and returns when Ceph has made all steps of that.
func (p *paging) resizePool(t *testing.T, pgs int) {
	t.Helper()
	p.ceph(t, fmt.Sprint("osd pool set rbd pg_num ", pgs))

	slowly := testkit.Poll{Every: 5 * time.Second, Limit: 6 * patience}
	slowly.Eventually(t, func() error {
		var pool struct {
			PGs    int `json:"pg_num"`
			Placed int `json:"pgp_num"`
		}
		if err := json.Unmarshal(p.ceph(t, "osd pool get rbd all"), &pool); err != nil {
			return err
		}
		if pool.PGs != pgs || pool.Placed != pgs {
			return fmt.Errorf("the pool has %+v", pool)
		}
		return nil
	})
}

func (p *paging) ceph(t *testing.T, command string) json.RawMessage {
	t.Helper()
	answer, err := p.l.AskCeph(t.Context(), command)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

func (p *paging) inject(t *testing.T, fault string, args ...string) {
	t.Helper()
	if err := p.l.Inject(t.Context(), fault, args...); err != nil {
		t.Fatal(err)
	}
}

func (p *paging) heal(t *testing.T, fault string) {
	t.Helper()
	if err := p.l.Heal(t.Context(), fault); err != nil {
		t.Fatal(err)
	}
}

func (p *paging) awaitResult(t *testing.T, query string) {
	t.Helper()
	testkit.Poll{Every: time.Second, Limit: patience}.Eventually(t, func() error {
		if len(p.query(t, query)) == 0 {
			return fmt.Errorf("%s has no result", query)
		}
		return nil
	})
}

// awaitNotification returns an alert with a status from a notification that has arrived after a time.
func (p *paging) awaitNotification(t *testing.T, after time.Time, status, name string) (found lab.Paged) {
	t.Helper()
	testkit.Poll{Every: time.Second, Limit: 2 * patience}.Eventually(t, func() error {
		var others []string
		for _, n := range p.notifications(t) {
			for _, a := range n.Alerts {
				if n.Time.After(after) && a.Status == status && a.Labels["alertname"] == name {
					t.Logf("%s is %s after %s: %s", name, status, n.Time.Sub(after).Round(time.Second), a.Annotations["description"])
					found = a
					return nil
				}
				others = append(others, a.Labels["alertname"]+" "+a.Status)
			}
		}
		return fmt.Errorf("no notification has %s %s, only: %s", name, status, strings.Join(others, ", "))
	})
	return found
}
