package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/quorate/quorate/internal/activealerts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// DemoOptions describe a demo.
type DemoOptions struct {
	Options
	Exporter string // the quorate program
	// Files as shipped, and how much faster the rules run.
	Rules                    fs.FS
	Prometheus, Alertmanager []byte
	Dashboards, Provisioning fs.FS
	Pace                     Pace
	// Port is the first port on the loopback address. Prometheus uses it. The next ones are for the exporters,
	// Alertmanager and the pager.
	Port int
}

const demoInterval = 5 * time.Second // of scrapes

// Demo starts a lab with Ceph, a simulated Proxmox VE, VMs, exporters, Prometheus, Alertmanager and a pager, and writes
// the addresses of their pages to out. If it fails, it removes the lab. The lab outlives this process (see Leave).
func Demo(ctx context.Context, o DemoOptions, out io.Writer) error {
	o.Ceph, o.PVE, o.PVESSH = true, true, true
	o.Operable, o.Program = true, o.Exporter
	o.Pager = true
	began := time.Now()
	fmt.Fprintln(out, "starting 3 nodes with corosync, Ceph and a simulated Proxmox VE …")
	l, err := Up(ctx, o.Options)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "the cluster has quorum and Ceph is healthy (%s)\n", time.Since(began).Round(time.Second))
	if err := l.startDemo(ctx, o, out); err != nil {
		return errors.Join(err, l.Down(context.WithoutCancel(ctx)))
	}
	return nil
}

func (l *Lab) startDemo(ctx context.Context, o DemoOptions, out io.Writer) error {
	address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", o.Port+i) }
	if err := VMRequirements(); err != nil {
		fmt.Fprintln(out, "no virtual machines:", err)
	} else {
		for i, vm := range demoVMs() {
			if err := l.StartVM(ctx, 1+i%l.o.Nodes, vm); err != nil {
				return err
			}
		}
		if err := l.startRole(ctx, wanderName, wanderName, ""); err != nil {
			return err
		}
	}
	paging := PagingOptions{
		Rules: o.Rules, Prometheus: o.Prometheus, Alertmanager: o.Alertmanager, Exporters: map[int]string{}, Pace: o.Pace, Interval: demoInterval,
		ListenPrometheus: address(0), ListenAlertmanager: address(l.o.Nodes + 1), ListenPager: address(l.o.Nodes + 2),
	}
	for _, node := range l.Nodes() {
		paging.Exporters[node] = address(node)
		if err := l.StartExporter(ctx, node, o.Exporter, address(node), l.ExporterArgs()...); err != nil {
			return err
		}
	}
	if err := l.StartPaging(ctx, paging); err != nil {
		return err
	}
	grafana := filepath.Join(l.o.Dir, "grafana")
	if err := writeGrafana(grafana, o, paging.ListenPrometheus, paging.ListenAlertmanager); err != nil {
		return fmt.Errorf("dashboards: %w", err)
	}
	pages, err := l.demoPages(ctx, paging)
	if err != nil {
		return err
	}
	until, err := l.Leave()
	if err != nil {
		return err
	}
	fmt.Fprintf(out, demoText, pages, grafana, until)
	return nil
}

const forwardName = "forward"

// forward makes Prometheus and Alertmanager reachable on each node, at the addresses of a pager. targets has their two addresses.
func forward(ctx context.Context, l *Lab, targets string, ready func()) error {
	prometheus, alertmanager, _ := strings.Cut(targets, " ")
	for address, target := range map[string]string{"127.0.0.1:9922": prometheus, "127.0.0.1:9923": alertmanager} {
		server := &http.Server{Handler: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: target})}
		defer func() { _ = server.Close() }()
		for _, node := range l.Nodes() {
			listener, err := l.Listen(ctx, node, "tcp4", address)
			if err != nil {
				return err
			}
			go func() { _ = server.Serve(listener) }() // until Close
		}
	}
	ready()
	<-ctx.Done()
	return nil
}

// PagerUnitFile shows that a node has a pager. The lab cannot import the pager, because tests of the packages that the pager
// imports use the lab.
const PagerUnitFile = "/etc/systemd/system/quorate-alertmanager.service"

// showPager lets `quorate status` find the pager on each simulated node.
func (l *Lab) showPager(ctx context.Context, c *pvesim.Cluster) error {
	for _, node := range l.Nodes() {
		if exit, _, stderr := c.RunCommand(node, "tee "+PagerUnitFile, "# the pager of the demo\n"); exit != 0 {
			return errors.New(stderr)
		}
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			return l.Dial(ctx, node, network, address)
		}
		get := activealerts.HTTP(&http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: 3 * time.Second})
		c.ServeLocal(node, func(url string) (string, error) {
			body, err := get(ctx, url)
			return string(body), err
		})
	}
	return nil
}

// demoPages returns the addresses of the demo's pages when all of them can be read.
func (l *Lab) demoPages(ctx context.Context, o PagingOptions) (text string, err error) {
	prometheus := "http://" + o.ListenPrometheus
	if answers(ctx, prometheus+"/classic/alerts", http.StatusOK)("") == nil {
		prometheus += "/classic" // Debian's package has only these pages
	}
	var pages [][2]string
	for _, node := range l.Nodes() {
		pages = append(pages, [2]string{"http://" + o.Exporters[node] + "/", "status page of " + NodeName(node)})
	}
	graph := func(metric string) string {
		return prometheus + "/graph?g0.expr=" + metric + "&g0.tab=0&g0.range_input=15m"
	}
	pages = append(pages, [][2]string{
		{"http://" + o.ListenPager + "/", "alerts that were sent"},
		{"http://" + o.ListenAlertmanager + "/", "Alertmanager"},
		{prometheus + "/alerts", "Prometheus: alert rules"},
		{prometheus + "/targets", "Prometheus: targets"},
		{graph("pve_cluster_quorum"), "quorum, by node"},
		{graph("pve_ha_state"), "HA states of nodes and guests"},
		{graph("pve_guest_info"), "guests and their nodes"},
		{graph("ceph_health_status"), "Ceph health: 0 is HEALTH_OK, 1 HEALTH_WARN, 2 HEALTH_ERR"},
		{graph("qemu_migration_ram_remaining_bytes"), "live migrations; the demo starts one about every minute"},
		{graph("quorate_source_up"), "sources that the exporters can read"},
	}...)
	for _, page := range pages {
		if err := wait(ctx, func() error { return answers(ctx, page[0], http.StatusOK)("") }); err != nil {
			return "", err
		}
		text += "  " + page[0] + "  " + page[1] + "\n"
	}
	return text, nil
}

const demoText = `
Open these pages:
%s
Break something and watch the pages:
  bin/quorate-lab faults                list the faults
  bin/quorate-lab fault node-down 3     power off pve3; HA restarts its guests after 2 to 3 minutes
  bin/quorate-lab fault mon-quorum-lost stop two of three Ceph monitors
  bin/quorate-lab fault ha-error 103    make an HA guest fail to start
  bin/quorate-lab vm list               list the real VMs and their nodes
  bin/quorate-lab vm migrate 111 2 --bandwidth 4   start a live migration that cannot finish
  bin/quorate-lab heal                  repair all faults
  make demo-down                        remove the demo

Operate the cluster, as on a node of a real one:
  bin/quorate-lab exec 1 bin/quorate status
  bin/quorate-lab exec 1 bin/quorate migrate 101 pve2
  bin/quorate-lab exec 1 bin/quorate maintenance enable pve3
  bin/quorate-lab exec 1 bin/quorate history

To see the dashboards, start Grafana (10 to 12) with one of these commands and open http://127.0.0.1:3000/d/quorate-cluster:
  GF_PATHS_PROVISIONING=%[2]s/provisioning GF_PATHS_DATA=%[2]s/data GF_AUTH_ANONYMOUS_ENABLED=true grafana server --homepath /usr/share/grafana
or
  docker run --rm --network host -v %[2]s:%[2]s:ro -e GF_PATHS_PROVISIONING=%[2]s/provisioning -e GF_AUTH_ANONYMOUS_ENABLED=true grafana/grafana:12.0.0

%[3]s
`

// writeGrafana writes a directory with which Grafana can be started on this machine: the dashboards, and the shipped
// provisioning files with the addresses of the demo.
func writeGrafana(dir string, o DemoOptions, prometheus, alertmanager string) error {
	dashboards := filepath.Join(dir, "dashboards")
	here := strings.NewReplacer(
		"http://localhost:9090", "http://"+prometheus,
		"http://localhost:9093", "http://"+alertmanager,
		"timeInterval: 15s", "timeInterval: "+model.Duration(o.Pace.Of(demoInterval)).String(),
		"/etc/prometheus/quorate/dashboards", dashboards)
	return errors.Join(os.CopyFS(dashboards, o.Dashboards), fs.WalkDir(o.Provisioning, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(o.Provisioning, name)
		return errors.Join(err, writeFile(filepath.Join(dir, "provisioning", name), []byte(here.Replace(string(text))), 0o644))
	}))
}
