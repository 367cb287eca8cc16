package acceptance

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// A cephCost is what the exporters of three nodes with Ceph cost.
type cephCost struct {
	logMB, logLines float64 // a day, on each monitor
	pss, private    float64 // MiB of one exporter
	files           float64 // the part of pss that is mapped from files
}

// newSmallCluster starts three nodes with real Ceph and 30 simulated guests.
func newSmallCluster(t *testing.T) *lab.Lab {
	o := lab.Options{Nodes: 3, Ceph: true, PVE: true, NoQueue: true}
	for g := range smallSize().guests {
		o.Guests = append(o.Guests, lab.Guest{Guest: pvesim.Guest{VMID: 100 + g, Node: 1 + g%3, Name: fmt.Sprint("guest", g)}, HA: g%2 == 0})
	}
	return newLab(t, o)
}

// ceph measures a cluster of three nodes with real Ceph, 30 guests and three pagers.
func (b *bench) ceph(t *testing.T) {
	l := newSmallCluster(t)
	c := inTurn(t, b.releases, func(t *testing.T, r release) cephCost {
		return measureWithCeph(t, l, r, smallSize().guests, b.span(2*time.Minute))
	})
	costRow{"Ceph's audit log, three pagers", "%.1f MB/day", c.last.logMB, c.now.logMB}.print()
	costRow{"  lines a day", "%.0f", c.last.logLines, c.now.logLines}.print()
	costRow{"one exporter with Ceph, PSS", "%.1f MiB", c.last.pss, c.now.pss}.printAtMost(c.last.pss)
	costRow{"  of it, pages of the program and its libraries", "%.1f MiB", c.last.files, c.now.files}.print()
	costRow{"  private memory", "%.1f MiB", c.last.private, c.now.private}.print()
}

func measureWithCeph(t *testing.T, l *lab.Lab, r release, guests int, span time.Duration) (cost cephCost) {
	// The exporters of other labs share no pages with a copy.
	dir := t.TempDir()
	runIn(t, dir, fmt.Sprintf(`cp %q quorate; touch "$0"`, r.program))
	all := startExportersOf(t, l, dir+"/quorate", l.ExporterArgs()...)
	stop := func(exporters []*exporter) {
		for _, x := range exporters {
			if !l.Running(x.node, "exporter") {
				continue
			}
			if err := l.StopDaemon(context.Background(), x.node, "exporter", syscall.SIGTERM); err != nil {
				t.Error(err)
			}
		}
	}
	defer stop(all)

	ofProxmox := seriesSums{"pve_guest_info{": float64(guests), collected("corosync"): 1}
	ofCeph := seriesSums{"ceph_mon_quorum_status{": 3, "ceph_osd_up{": 6, "ceph_pg_total{": 40}
	for _, x := range all {
		x.awaitScrape(t, "/metrics?exclude[]=ceph", ofProxmox)
		x.awaitScrape(t, "/ceph", ofCeph)
	}
	scrape := func(pager int) {
		for _, x := range all {
			copies := "copies=3"
			if x.node == pager {
				copies = "copies=all"
			}
			x.mustScrape(t, "/metrics?exclude[]=ceph&"+copies, ofProxmox)
			x.mustScrape(t, "/ceph?"+copies, ofCeph)
		}
	}
	asPagers(time.Minute, scrape) // an exporter sends more commands in its first minute
	connections := corosyncConnections(t, all[0])
	linesBefore, bytesBefore := auditLog(t, l)
	asPagers(span, scrape)
	lines, bytes := auditLog(t, l)
	if lines == linesBefore {
		t.Error("Ceph has logged no command of the exporters")
	}
	if now := corosyncConnections(t, all[0]); now != connections {
		t.Errorf("corosync's IPC connections changed:\n%s\n%s", connections, now)
	}
	days := span.Hours() / 24
	cost.logLines = float64(lines-linesBefore) / days
	cost.logMB = float64(bytes-bytesBefore) / 1e6 / days

	stop(all[1:]) // a node has one exporter, which shares the pages of its program with no other
	held := all[0].footprint(t)
	cost.pss = held.memoryMiB
	cost.files = all[0].rollupMiB(t, "Pss_File")
	cost.private = held.privateMiB
	return cost
}

// auditLog returns how much a monitor has logged about the exporters. All monitors of a lab write the same lines into one file.
func auditLog(t *testing.T, l *lab.Lab) (lines, bytes int) {
	text, err := os.ReadFile(filepath.Join(filepath.Dir(l.CephConf()), "cluster.log"))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		// The manager logs a command that a monitor has passed on with the monitor's name.
		ours := strings.Contains(line, "entity='client.quorate'") || strings.Contains(line, "entity='mon.'")
		if ours && !seen[line] {
			seen[line] = true
			bytes += len(line)
		}
	}
	return len(seen), bytes
}

// corosyncConnections lists the exporter's connections as corosync counts them.
func corosyncConnections(t *testing.T, x *exporter) string {
	t.Helper()
	out, err := x.lab.Run(t.Context(), x.node, "corosync-cmapctl", "-m", "stats", "stats.ipcs")
	if err != nil {
		t.Fatal(err)
	}
	pids := x.pids(t)
	pid := fmt.Sprintf(".%d.", pids[len(pids)-1]) // that with root's rights
	var mine []string
	for line := range strings.Lines(out) {
		if key, _, _ := strings.Cut(line, " "); strings.Contains(key, pid) && strings.HasSuffix(key, ".procname") {
			mine = append(mine, key)
		}
	}
	if len(mine) == 0 {
		t.Fatalf("corosync knows no connection of pid%s in\n%s", pid, out)
	}
	return strings.Join(mine, "\n")
}
