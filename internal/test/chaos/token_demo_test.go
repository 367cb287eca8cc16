package chaos

import (
	"path"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/text/metricname"
)

// The moments of the events that planEvents plans.
const (
	tokenDemoMigrating = 14*time.Minute + 45*time.Second // the second migration runs
	tokenDemoHealthy   = 16 * time.Minute                // pve3 then loses power
	tokenDemoLost      = tokenDemoHealthy + 90*time.Second
	tokenDemoForgotten = tokenDemoHealthy + 7*time.Minute // Proxmox VE has dropped the last status of pve3
)

// playTokenDemo returns the Prometheus of an exporter with only a token, after two migrations and the loss of a node in the demo's cluster.
// No backup job selects its last withoutJob guests.
func playTokenDemo(t *testing.T, withoutJob int) *engine {
	return playTokenDemoOf(t, MinDemoNodes, withoutJob)
}

// playTokenDemoOf is playTokenDemo with any number of nodes.
func playTokenDemoOf(t *testing.T, nodes, withoutJob int) (e *engine) {
	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		k := newWeek(b, sites.Demo(nodes), outsidePlain, 1, options{})
		if err := k.planBackups(); err != nil {
			t.Fatal(err)
		}

		d := &Demo{week: k, clock: &steppedClock{}}
		d.planEvents(t)

		r := startTokenRun(t, b, k.world, k)
		r.job.Name = metricname.DefaultNames().NodeJob // a panelReader has no menu Job
		r.api.step(func() {
			r.api.amend = func(request string, answer any) any { return d.addUsage(request, answer, withoutJob) }
			r.api.addLoad = d.addLoad
		})
		step := func() {
			k.step()
			k.stepJournals(1)
			d.stepMigrations()
		}
		r.sharesStore = true
		r.play(tokenDemoForgotten, step, func() {
			r.writeAlerts()
			writeProcess(r.engine.store, r.origin.Add(r.now), r.job.Name, r.target.instanceOf("up"))
		})
		e = r.engine
		e.store.stop(r.origin.Add(r.now + tick).UnixMilli()) // else its series have samples in the future
	})
	return e
}

// planEvents plans two migrations and the loss of a node, from now on.
func (d *Demo) planEvents(t *testing.T) {
	k := d.week
	migrateTo := func(node string) {
		if _, err := d.Migrate("100", node); err != nil {
			t.Fatal(err)
		}
	}

	k.after(5*time.Minute, func() { migrateTo("pve2") })
	k.after(14*time.Minute, func() { migrateTo("pve1") })
	k.after(tokenDemoHealthy+tick, func() { k.cutPower(k.nodes[2], never) })
}

// addUsage adds Ceph's load, the used space and the guests without a backup job to an answer of the API. Only the dashboards need them.
func (d *Demo) addUsage(request string, answer any, withoutJob int) any {
	k := d.week
	pool := k.storageNamed("rbd")
	switch path.Base(request) {
	case "osd":
		for _, row := range answer.(object)["root"].(object)["children"].([]object) {
			o := k.ceph.osds[row["id"].(int)]
			size, used := d.spaceOf(o)
			row["device_class"] = "ssd"
			row["reweight"] = 1
			row["pgs"] = pgCount / 2
			row["total_space"] = 1024 * size
			row["bytes_used"] = 1024 * used
			row["commit_latency_ms"] = d.latencyOf(o)
		}
	case "pool":
		answer.([]object)[0]["percent_used"] = k.usedOf(pool)
	case "status":
		if status, isOfCeph := answer.(object); isOfCeph && status["pgmap"] != nil {
			pgs := status["pgmap"].(object)
			pgs["bytes_total"] = pool.Size * poolSize
			pgs["bytes_used"] = int64(float64(pool.Size*poolSize) * k.usedOf(pool))

			rates := d.clientIO()
			pgs["read_bytes_sec"], pgs["write_bytes_sec"] = int64(rates.ReadBytes), int64(rates.WriteBytes)
			pgs["read_op_per_sec"], pgs["write_op_per_sec"] = int64(rates.ReadOps), int64(rates.WriteOps)
		}
	case "not-backed-up":
		rows := []object{}
		for _, g := range k.guests[len(k.guests)-withoutJob:] {
			rows = append(rows, object{"vmid": g.vmid, "type": g.kind, "name": g.name})
		}
		return rows
	}
	return answer
}

// writeAlerts writes the series ALERTS and ALERTS_FOR_STATE for the last evaluation.
func (r *tokenRun) writeAlerts() {
	subjects := map[string]string{}
	for _, rule := range r.core.rules {
		subjects[rule.Alert] = rule.Labels["subject"]
	}

	store, at := r.engine.store, r.origin.Add(r.now).UnixMilli()
	for _, a := range r.active {
		state := "firing"
		if a.at == 0 {
			state = "pending"
		}
		l := labels.NewBuilder(a.labels).Set("alertname", a.name).Set("severity", a.severity).Set("subject", subjects[a.name])
		l.Set("__name__", "ALERTS_FOR_STATE")
		store.write(store.get(l.Labels(), usualInterval.Milliseconds()), at, float64(r.origin.Add(a.pendingAt).Unix()))
		l.Set("__name__", "ALERTS").Set("alertstate", state)
		store.write(store.get(l.Labels(), usualInterval.Milliseconds()), at, 1)
	}

	for _, one := range slices.Concat(store.byName["ALERTS"], store.byName["ALERTS_FOR_STATE"]) {
		if one.written != at {
			store.markStale(one, at)
		}
	}
}

// writeProcess writes invented values for the series that come from the exporter's process and from Prometheus, and from no collector.
func writeProcess(s *store, at time.Time, job, instance string) {
	write := func(name string, value float64) {
		pairs := []string{"__name__", name, "cluster", clusterName, "job", job, "instance", instance}
		s.write(s.get(labels.FromStrings(pairs...), usualInterval.Milliseconds()), at.UnixMilli(), value)
	}

	now, load := at.Sub(epoch()), newWave(0, instance, 0.3)
	write("scrape_duration_seconds", 0.1*load.at(now))
	write("process_resident_memory_bytes", (40+4*load.at(now))*(1<<20))
	write("process_cpu_seconds_total", load.area(longAgo, now)/300)
}
