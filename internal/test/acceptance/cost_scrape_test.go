package acceptance

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	scrapeInterval = 15 * time.Second
	// betweenPagers is the time between two scrapes of an exporter, if those of three pagers are spread evenly.
	betweenPagers = scrapeInterval / 3
)

// asPagers calls scrape as often as three pagers do, and returns how often. At a higher rate, the exporter would share more work
// between scrapes than it does on a node.
func asPagers(span time.Duration, scrape func(pager int)) (count int) {
	tick := time.NewTicker(betweenPagers)
	defer tick.Stop()
	count = int(span / betweenPagers)
	for i := range count {
		scrape(1 + i%3)
		<-tick.C
	}
	return count
}

// seriesSums are the sums of the series that begin with a text.
type seriesSums map[string]float64

func sumByPrefix(series map[string]float64, prefix string) (sum float64) {
	for name, value := range series {
		if strings.HasPrefix(name, prefix) {
			sum += value
		}
	}
	return sum
}

// checkScrape returns an error unless a scrape has these sums.
func (x *exporter) checkScrape(t *testing.T, path string, want seriesSums) error {
	a, err := x.scrape(t.Context(), path)
	if err != nil {
		return err
	}
	for prefix, wanted := range want {
		if sum := sumByPrefix(a.series, prefix); sum != wanted {
			return fmt.Errorf("%s of %s: the sum of %s is %g, want %g\n%s", path, x.name(), prefix, sum, wanted, x.logTail())
		}
	}
	return nil
}

func (x *exporter) mustScrape(t *testing.T, path string, want seriesSums) {
	t.Helper()
	if err := x.checkScrape(t, path, want); err != nil {
		t.Fatal(err)
	}
}

// awaitScrape repeats a scrape until it has these sums.
func (x *exporter) awaitScrape(t *testing.T, path string, want seriesSums) {
	t.Helper()
	poll := testkit.Poll{Every: time.Second, Limit: time.Minute}
	poll.Eventually(t, func() error { return x.checkScrape(t, path, want) })
}

func collected(name string) string {
	return fmt.Sprintf("quorate_scrape_collector_success{collector=%q}", name)
}

// scrapes runs three exporters of each release on one node of a large cluster. One is not scraped: its CPU time is subtracted
// from that of the others.
func (b *bench) scrapes(t *testing.T) {
	const guests = 500
	const node = fullSize - 1 // it has VMs under HA
	const pagersPath = "/metrics?exclude[]=ceph&copies=3&states=seen&usage=no"
	whole := seriesSums{"pve_guest_info{": guests, "pve_node_info{": fullSize, "pve_ha_quorate{": 1}
	own := seriesSums{"pve_guest_info{": 0, "pve_cluster_info{": 1, "quorate_scrape_copies_omitted{": 1}
	for _, name := range []string{"corosync", "pve-node", "tasks"} {
		whole[collected(name)] = 1
		own[collected(name)] = 1
	}
	whole[collected("forecast")] = 1

	l := newLab(t, lab.Options{Nodes: fullSize, NoQueue: true})
	args := append(simulateOnNode(t, l, node, guests), "--no-collector.links", "--no-collector.network") // no peer answers probes
	args = append(args, "--collector.timeout="+scrapeTimeout.String())                                   // six exporters wait for one simulator
	type cost struct{ whole, own, idle, series, other, otherSeries, otherMiB float64 }
	c := sideBySide(t, b.releases, func(t *testing.T, r release) cost {
		start := func(name, path string, want seriesSums) *exporter {
			x := r.startOn(t, l, node, name, args...)
			x.awaitScrape(t, path, want)
			return x
		}
		idle := start("idle", "/metrics", whole)
		withCopies := start("whole", "/metrics", whole)
		without := start("own", pagersPath, own)
		other := startNodeExporter(t, l, node, "node-exporter-"+r.name)
		scrape := func(int) {
			other.mustScrape(t, "/metrics", seriesSums{"node_exporter_build_info{": 1})
			withCopies.mustScrape(t, "/metrics", whole)
			without.mustScrape(t, pagersPath, own)
		}
		asPagers(scrapeInterval, scrape) // the work of the start does not count

		idleCPU, wholeCPU, ownCPU := meterCPU(t, idle.pids(t)), meterCPU(t, withCopies.pids(t)), meterCPU(t, without.pids(t))
		otherCPU := meterCPU(t, other.pids(t))
		begun := time.Now()
		count := float64(asPagers(b.span(2*time.Minute), scrape))
		return cost{
			whole: ms(wholeCPU()-idleCPU()) / count,
			own:   ms(ownCPU()-idleCPU()) / count,
			idle:  ms(idleCPU()) / time.Since(begun).Seconds(),
			other: ms(otherCPU()) / count,

			series:      float64(len(ownMetrics(t, withCopies.url))),
			otherSeries: float64(len(ownMetrics(t, other.url))),
			otherMiB:    other.rollupMiB(t, "Rss"),
		}
	})
	costRow{"scrape, 500 guests", "%.1f ms", c.last.whole, c.now.whole}.print()
	costRow{"  series, without buckets", "%.0f", c.last.series, c.now.series}.print()
	costRow{"scrape, 500 guests, on a node without the copies", "%.1f ms", c.last.own, c.now.own}.print()
	costRow{"idle exporter, 500 guests", "%.2f ms/s", c.last.idle, c.now.idle}.print()
	costRow{"scrape of node_exporter on the same node", "%.1f ms", c.last.other, c.now.other}.print()
	costRow{"  series, without buckets", "%.0f", c.last.otherSeries, c.now.otherSeries}.print()
	costRow{"  resident memory", "%.1f MiB", c.last.otherMiB, c.now.otherMiB}.print()
}

// startNodeExporter starts Debian's node_exporter with its default collectors.
func startNodeExporter(t *testing.T, l *lab.Lab, node int, name string) *exporter {
	d := lab.Daemon{Node: node, Name: name, Listen: testkit.Address(t)}
	d.Argv = []string{"prometheus-node-exporter", "--web.systemd-socket"}
	if err := l.StartDaemon(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	return &exporter{lab: l, node: node, url: "http://" + d.Listen, pid: func() int { return l.Pid(node, name) }}
}

// simulateOnNode gives one node of a lab a simulated Proxmox VE with a full task list, and returns the flags for its exporter. Half
// of the guests are under HA. The lab's own simulation would write the files of all nodes each second.
func simulateOnNode(t *testing.T, l *lab.Lab, node, guests int) []string {
	const past = 2 * time.Minute // in which HA starts its guests
	o := pvesim.Options{Nodes: len(l.Nodes()), Start: time.Now().Add(-past)}
	o.Listen = func(n int) (net.Listener, error) { return l.Listen(t.Context(), n, "tcp4", "0.0.0.0:8006") }
	for _, n := range l.Nodes() {
		o.Addresses = append(o.Addresses, l.Addr(n, lab.Link0).AsSlice())
	}
	c, token := simulateProxmox(t, o, guests, func(guest int) bool { return guest%2 == 0 })
	c.Advance(past)
	kinds := []string{"vncproxy", "qmsnapshot", "qmstart", "vzdump"}
	for i := range 1000 {
		vmid := 100 + (node-1+i*o.Nodes)%guests
		c.AddTask(node, kinds[i%len(kinds)], fmt.Sprint(vmid), "root@pam", "OK", time.Duration(1000-i)*time.Hour, time.Minute)
	}

	etc, logs := l.PVEDir(node), filepath.Join(l.NodeDir(node), "var-log")
	conf, err := os.ReadFile(filepath.Join(l.NodeDir(node), "etc/corosync.conf"))
	c.SetCorosyncConf(string(conf))
	if err := errors.Join(err, c.WriteEtcPVE(node, etc), c.WriteTaskFiles(node, logs+"/pve/tasks")); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Run(t.Context(), node, "mount", "--bind", logs, "/var/log"); err != nil { // a node has its own mounts
		t.Fatal(err)
	}
	// A node with VMs has this directory. Without it, the exporter cannot wait for inotify.
	if err := os.MkdirAll(filepath.Join(l.NodeDir(node), "run/qemu-server"), 0o755); err != nil {
		t.Fatal(err)
	}
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	writer.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(5 * time.Second) { // as often as HA writes its files
			if err := c.WriteEtcPVE(node, etc); err != nil {
				t.Error(err)
				return
			}
		}
	})
	return []string{
		"--pve.url=" + l.PVEURL(), "--pve.etc=" + etc,
		"--pve.token-file=" + write(t, "token", token), "--pve.ca-file=" + write(t, "ca.pem", string(c.CAPEM())),
	}
}
