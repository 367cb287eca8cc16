package chaos

import (
	"path"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/sites"
)

// The moments of playTokenDemo.
const (
	tokenDemoMigrating = 14*time.Minute + 45*time.Second // the second migration runs
	tokenDemoHealthy   = 16 * time.Minute                // pve3 then loses power
	tokenDemoLost      = tokenDemoHealthy + 90*time.Second
	tokenDemoForgotten = tokenDemoHealthy + 7*time.Minute // Proxmox VE has dropped the last status of pve3
)

// playTokenDemo returns the Prometheus of an exporter with only a token, after two migrations and the loss of a node in the demo's cluster.
func playTokenDemo(t *testing.T) (e *engine) {
	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		k := newWeek(b, sites.Demo(3), outsidePlain, 1, options{})
		if err := k.planBackups(); err != nil {
			t.Fatal(err)
		}

		d := &Demo{week: k, clock: &steppedClock{}}
		migrateTo := func(node string) {
			if _, err := d.Migrate("100", node); err != nil {
				t.Fatal(err)
			}
		}
		k.after(5*time.Minute, func() { migrateTo("pve2") })
		k.after(14*time.Minute, func() { migrateTo("pve1") })
		k.after(tokenDemoHealthy+tick, func() { k.cutPower(k.nodes[2], never) })

		r := startTokenRun(t, b, k.world, k)
		r.job.Name = rulegen.DefaultNames().NodeJob // a panelReader has no menu Job
		r.api.step(func() { r.api.amend = d.addUsage })
		step := func() {
			k.step()
			k.stepJournals(1)
			d.stepMigrations()
		}
		r.play(tokenDemoForgotten, step, func() {
			r.writeAlerts()
			r.writeProcess()
		})
		e = r.engine
	})
	return e
}

// addUsage adds the load, the used space and a guest without a backup job to an answer of the API. Only the dashboards need them.
func (d *Demo) addUsage(request string, answer any) any {
	k := d.week
	pool := k.storageNamed("rbd")
	switch path.Base(request) {
	case "resources":
		for _, row := range answer.([]object) {
			d.addLoad(row)
		}
	case "osd":
		for _, row := range answer.(object)["root"].(object)["children"].([]object) {
			o := k.ceph.osds[row["id"].(int)]
			size, used := d.spaceOf(o)
			row["device_class"] = "ssd"
			row["reweight"] = 1
			row["pgs"] = pgCount / 2
			row["total_space"] = 1024 * size
			row["bytes_used"] = 1024 * used
			row["commit_latency_ms"] = 1 + o.number%3
		}
	case "pool":
		answer.([]object)[0]["percent_used"] = k.usedOf(pool)
	case "status":
		if status, isOfCeph := answer.(object); isOfCeph && status["pgmap"] != nil {
			pgs := status["pgmap"].(object)
			pgs["bytes_total"] = pool.Size * poolSize
			pgs["bytes_used"] = int64(float64(pool.Size*poolSize) * k.usedOf(pool))
		}
	case "not-backed-up":
		g := k.guests[len(k.guests)-1]
		return []object{{"vmid": g.vmid, "type": g.kind, "name": g.name}}
	}
	return answer
}

func (d *Demo) addLoad(row object) {
	k := d.week
	n := k.nodeNamed(row["node"].(string))
	api := d.apiOf(n)

	switch {
	case row["type"] == "node" && row["status"] == "online":
		cores := float64(k.site.Nodes[0].CPU.Threads)
		busy := 1.0
		for _, g := range where(k.guestsOn(n), func(g *guest) bool { return g.running }) {
			busy += guestCores * api.loadOf(g.vmid)
		}
		row["maxcpu"] = cores
		row["cpu"] = busy / cores
	case row["status"] == "running":
		vmid := row["vmid"].(int64)
		row["maxcpu"] = guestCores
		row["cpu"] = api.loadOf(int(vmid))
		for _, counter := range []string{"netin", "netout", "diskread", "diskwrite"} {
			row[counter] = int64(k.now.Seconds()) * (1 + vmid%10) * 100_000
		}
	}
}

// writeAlerts writes the series ALERTS for the last evaluation.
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
		l := labels.NewBuilder(a.labels).Set("__name__", "ALERTS").Set("alertname", a.name).Set("alertstate", state).
			Set("severity", a.severity).Set("subject", subjects[a.name])
		store.write(store.get(l.Labels(), usualInterval.Milliseconds()), at, 1)
	}

	for _, one := range store.byName["ALERTS"] {
		if one.written != at {
			store.markStale(one, at)
		}
	}
}

// writeProcess writes invented values for the series that come from the exporter's process and from Prometheus, and from no collector.
func (r *tokenRun) writeProcess() {
	store, at := r.engine.store, r.origin.Add(r.now).UnixMilli()
	write := func(name string, value float64, more ...string) {
		pairs := append([]string{"__name__", name, "cluster", clusterName, "job", r.job.Name, "instance", r.target.instanceOf(name)}, more...)
		store.write(store.get(labels.FromStrings(pairs...), usualInterval.Milliseconds()), at, value)
	}

	write("scrape_duration_seconds", 0.1)
	write("process_resident_memory_bytes", 30<<20)
	write("process_cpu_seconds_total", r.now.Seconds()/1000)
	write("quorate_build_info", 1, "version", "demo")
}
