package acceptance

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/lab"
)

// A nodeFigure has a value for each service of a node, by name.
type nodeFigure map[string]float64

// A nodeCost is what all of Quorate costs on a node with a pager.
type nodeCost struct {
	pssMiB, privateMiB, percentOfCore, dailyMB nodeFigure
	series, missed                             float64
}

const nodeMemoryLimit = `Two fifths are pages of files, mostly of the three programs. Prometheus has 40 MiB of live data,
of which 8 are the regular expressions of the rules. A lower GOGC would only turn more memory into CPU time.`

func (b *bench) pagerNode(t *testing.T) {
	c := sideBySide(t, b.releases, b.measureNode)

	withGoal := func(r costRow) { r.limitedBy(nodeMemoryLimit).printAtMost(r.last) }
	printNodeFigure("memory (PSS)", "%.1f MiB", c.last.pssMiB, c.now.pssMiB, withGoal)
	printNodeFigure("private memory", "%.1f MiB", c.last.privateMiB, c.now.privateMiB, costRow.print)
	printNodeFigure("share of a core", "%.2f %%", c.last.percentOfCore, c.now.percentOfCore, costRow.print)
	printNodeFigure("written to disk", "%.0f MB/day", c.last.dailyMB, c.now.dailyMB, costRow.print)
	costRow{"node with a pager: series", "%.0f", c.last.series, c.now.series}.print()
	costRow{"  missed evaluations", "%.0f", c.last.missed, c.now.missed}.print()
}

// printNodeFigure prints the sum, and then each service.
func printNodeFigure(what, format string, last, now nodeFigure, printSum func(costRow)) {
	sum := costRow{what: "node with a pager: " + what, format: format}
	for name := range now {
		sum.last += last[name]
		sum.now += now[name]
	}
	printSum(sum)

	for _, name := range []string{"exporter", "prometheus", "alertmanager", "relay", "targets"} {
		costRow{"  " + name, format, last[name], now[name]}.print()
	}
}

// measureNode measures the first of three nodes with pagers. The other two scrape and gossip, but evaluate no rules.
func (b *bench) measureNode(t *testing.T, r release) nodeCost {
	l := newSmallCluster(t)
	first, pids := startPagerNode(t, l, r, 1)
	for _, node := range l.Nodes()[1:] {
		other, _ := startPagerNode(t, l, r, node)
		other.hideRules(t)
		other.start(t, "quorate-prometheus", false)
	}

	p := agePager(t, first, smallSize())
	p.writeMonth(t, p.state, p.rules)
	prometheus := p.start(t, "quorate-prometheus", true, noCompaction)
	pids["prometheus"] = prometheus.cmd.Process.Pid
	prometheus.runFor(t, time.Minute) // the heaps grow to their usual size
	cost := meterServices(t, pids, b.span(4*time.Minute))

	for _, expr := range []string{
		`sum(up) == 9`, // two jobs for each exporter, and three for the pager
		`sum(quorate:node_up) == 3`,
		`alertmanager_cluster_members == 3`,
		`count(ceph_osd_up{instance=~"pve1:.+"}) == 6`,
		fmt.Sprintf(`count(pve_guest_info{instance=~"pve1:.+"}) == %d`, p.size.guests),
	} {
		awaitResult(t, p.prometheus(), expr)
	}
	own := ownMetrics(t, p.prometheus())
	cost.series = own["prometheus_tsdb_head_series{}"]
	cost.missed = sumByPrefix(own, "prometheus_rule_group_iterations_missed_total{")
	return cost
}

// meterServices takes the main process of each service. The memory is a mean, because a heap grows and shrinks.
func meterServices(t *testing.T, pids map[string]int, span time.Duration) nodeCost {
	read := func() map[string]serviceUsage {
		all := map[string]serviceUsage{}
		for name, pid := range pids {
			var u serviceUsage
			if err := u.add(pid); err != nil {
				t.Fatalf("the usage of %s: %v", name, err)
			}
			all[name] = u
		}
		return all
	}

	const samples = 23 // so that they are not in step with the scrapes
	c := nodeCost{pssMiB: nodeFigure{}, privateMiB: nodeFigure{}, percentOfCore: nodeFigure{}, dailyMB: nodeFigure{}}
	before, begun := read(), time.Now()
	for range samples {
		time.Sleep(span / samples)
		for name, u := range read() {
			c.pssMiB[name] += u.pssMiB / samples
			c.privateMiB[name] += u.privateMiB / samples
		}
	}

	took := time.Since(begun)
	for name, u := range read() {
		c.percentOfCore[name] = 100 * (u.cpu - before[name].cpu).Seconds() / took.Seconds()
		c.dailyMB[name] = (u.written - before[name].written) / 1e6 * 24 / took.Hours()
	}
	return c
}

// startPagerNode starts all services of a node except Prometheus, and returns their processes by name.
func startPagerNode(t *testing.T, l *lab.Lab, r release, node int) (installedPager, map[string]int) {
	p := installPagerOnNode(t, l, r, node)

	d := lab.Daemon{Node: node, Name: "exporter", Env: []string{"STATE_DIRECTORY=" + t.TempDir()}}
	d.Argv = append([]string{p.root + "/quorate", "serve"}, l.ExporterArgs()...)
	if err := l.StartDaemon(t.Context(), d); err != nil {
		t.Fatal(err)
	}

	pids := map[string]int{d.Name: l.Pid(node, d.Name)}
	for _, name := range []string{"relay", "alertmanager", "targets"} {
		pids[name] = p.start(t, "quorate-"+name, true).cmd.Process.Pid
	}
	return p, pids
}

// preparePagerNode copies the programs, so that a node shares their pages with no other node. $1 is the root of the
// pager's files, and $2 is the program quorate.
const preparePagerNode = `
[ "$(stat -f -c %T /etc)" = tmpfs ] || { echo "this machine has an /etc/pve, so the lab has no /etc of its own" >&2; exit 1; }
cp "$2" /usr/bin/prometheus /usr/bin/prometheus-alertmanager "$1"
rm -f /etc/systemd /etc/quorate-pager
cp -r "$1"/etc/* /etc
mkdir -p /run/quorate-relay
mount -t tmpfs lab /run/quorate-relay`

// installPagerOnNode installs a pager with its usual ports. The test reaches its Prometheus through a proxy.
func installPagerOnNode(t *testing.T, l *lab.Lab, r release, node int) installedPager {
	p := installedPager{root: t.TempDir(), enter: l.Command(t.Context(), node).Args}
	config := install.Config{Cluster: "lab", Exporter: 9921, Program: p.root + "/quorate", Guests: smallSize().guests}
	for _, n := range l.Nodes() {
		config.Nodes = append(config.Nodes, install.Node{Name: lab.NodeName(n), Addr: l.Addr(n, lab.Link0)})
	}
	config.Pagers = config.Nodes
	config.Notify = []notify.Address{{URL: "generic+http://" + acceptMessages(t, l, node)}}

	p.writeFiles(t, r.pagerFiles(t, config, node-1), "/usr/bin/prometheus", p.root+"/prometheus")
	if _, err := l.Run(t.Context(), node, "sh", "-ec", preparePagerNode, "sh", p.root, r.program); err != nil {
		t.Fatal(err)
	}

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: pager.Local(pager.PrometheusPort)})
	proxy.Transport = l.HTTPClient(node).Transport
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	p.ports = map[int]string{pager.PrometheusPort: strings.TrimPrefix(server.URL, "http://")}
	return p
}

// acceptMessages returns the address of a webhook on a node.
func acceptMessages(t *testing.T, l *lab.Lab, node int) string {
	at, err := l.Listen(t.Context(), node, "tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	go func() { _ = server.Serve(at) }() // until Close
	t.Cleanup(func() { _ = server.Close() })
	return at.Addr().String()
}
