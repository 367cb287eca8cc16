package acceptance

import (
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// onlyMigration switches off the collectors that do work of their own.
var onlyMigration = []string{"--no-collector.links", "--no-collector.corosync", "--no-collector.pve", "--no-collector.pve-node",
	"--no-collector.ha", "--no-collector.tasks", "--no-collector.ceph"}

// idleVMs measures the watching of 200 VMs that do not migrate, on a node with a task list. The QEMUs have no guest.
func (b *bench) idleVMs(t *testing.T) {
	const vms = 200
	needVMs(t)
	type cost struct{ exporter, qemus, samples float64 }
	c := sideBySide(t, b.releases, func(t *testing.T, r release) cost {
		l := newLab(t, lab.Options{Nodes: 1, PVE: true, NoQueue: true})
		pids := startMonitors(t, filepath.Join(l.NodeDir(1), "run/qemu-server"), vms)
		x := startExportersOf(t, l, r.program, append(l.ExporterArgs(), onlyMigration...)...)[0]
		samples := func() float64 { return ownMetrics(t, x.url)["quorate_qmp_sample_duration_seconds_count{}"] }
		poll := testkit.Poll{Every: time.Second, Limit: patience}
		poll.Until(t, fmt.Sprintf("two samples of %d VMs", vms), func() bool { return samples() >= 2*vms })
		before := samples()
		exporter, qemus := meterCPU(t, x.pids(t)), meterCPU(t, pids)
		span := b.span(time.Minute)
		time.Sleep(span)
		c := cost{exporter: 100 * exporter().Seconds() / span.Seconds(), qemus: 100 * qemus().Seconds() / span.Seconds()}
		c.samples = (samples() - before) / vms / span.Minutes()
		if c.samples < 1 {
			t.Errorf("%.1f samples of a VM in a minute: the exporter does not watch all VMs", c.samples)
		}
		return c
	})
	costRow{"200 idle VMs: exporter, share of a core", "%.2f %%", c.last.exporter, c.now.exporter}.print()
	costRow{"200 idle VMs: the QEMUs, share of a core", "%.2f %%", c.last.qemus, c.now.qemus}.print()
	costRow{"  samples of a VM in a minute", "%.1f", c.last.samples, c.now.samples}.print()
}

// migrations makes the migrations of TestLabMigrationsCaughtAll for each release. Two labs share them, to halve the time.
func (b *bench) migrations(t *testing.T) {
	needVMs(t)
	kinds := migrationKinds()
	all := schedule(kinds)
	if b.quick {
		all = kinds[:2]
	}
	type count struct{ right, short, shortSeen float64 }
	c := sideBySide(t, b.releases, func(t *testing.T, r release) (c count) {
		var books [2]migrationBook
		labs := subtests{}
		for i, part := range slices.Collect(slices.Chunk(all, (len(all)+1)/2)) {
			labs[fmt.Sprint("lab", i+1)] = func(t *testing.T) {
				l := vmLab(t, quietVM, busyVM)
				books[i], _ = makeMigrations(t, l, startWatchersOf(t, l, r.program), part)
			}
		}
		together(t, labs)
		for _, book := range books {
			c.right += float64(book.n) // with a wrong count, makeMigrations has failed
			c.short += float64(book.short)
			c.shortSeen += float64(book.shortSeen)
		}
		return c
	})
	costRow{fmt.Sprintf("migrations counted right, of %d", len(all)), "%.0f", c.last.right, c.now.right}.printAtLeast(float64(len(all)))
	short := costRow{"  of those below 1 s, with final statistics", "%.0f %%", 100 * c.last.shortSeen / c.last.short, 100 * c.now.shortSeen / c.now.short}
	short.printAtLeast(short.last)
}

// startMonitors starts QEMUs without a machine, whose monitors lie in dir as Proxmox VE's do.
func startMonitors(t *testing.T, dir string, n int) (pids []int) {
	t.Helper()
	var mu sync.Mutex
	var all sync.WaitGroup
	slots := make(chan struct{}, 4)
	for i := range n {
		all.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			pid, err := startMonitor(t, filepath.Join(dir, fmt.Sprintf("%d.qmp", 1000+i)))
			mu.Lock()
			defer mu.Unlock()
			pids = append(pids, pid)
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return pids
}

func startMonitor(t *testing.T, path string) (pid int, err error) {
	cmd := exec.Command("qemu-system-x86_64", "-machine", "none", "-nodefaults", "-display", "none",
		"-chardev", "socket,id=qmp,path="+path+",server=on,wait=off", "-mon", "chardev=qmp,mode=control")
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	poll := testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}
	if !poll.Wait(func() bool { return greeted(path) }) {
		return 0, errors.New(path + ": no greeting within a minute")
	}
	return cmd.Process.Pid, nil
}

// greeted says whether a monitor serves its clients.
func greeted(path string) bool {
	conn, err := net.Dial("unix", path)
	if err != nil {
		return false
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		return false
	}
	_, err = conn.Read(make([]byte, 1))
	return err == nil
}
