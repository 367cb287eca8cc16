package democheck

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

// drillEntries are those of the drills.
func drillEntries() []Entry {
	all := []Entry{
		{Command: "drill osd", Run: checkDrillOSD},
		{Command: "drill osd", Variant: "killed", Run: checkKilledDrill},
		{Command: "drill network", Run: checkDrillNetwork},
		{Command: "drill golden-path", Run: checkGoldenPath},
	}
	for _, way := range []string{"hard", "isolate", "poweroff", "manual"} {
		run := func(t *testing.T, d *Demo) { checkNodeDown(t, d, way) }
		all = append(all, Entry{Command: "drill node-down", Variant: way, Run: run, Flags: quickHA()})
	}
	return all
}

// quickHA are the flags of a demo whose HA manager needs less time than the real one.
func quickHA() []string { return []string{"--ha-pace=5"} }

func checkDrillOSD(t *testing.T, d *Demo) {
	restarted := d.watchRestart(t, 3, "osd.4")
	d.Quorate(t, "drill", "osd", "4").Want(t, 0, "Ceph marks the OSD down", readBack)
	restarted()
	d.wantCeph(t, "health", "HEALTH_OK")
}

// checkKilledDrill kills a drill while its OSD is stopped.
func checkKilledDrill(t *testing.T, d *Demo) {
	running := d.background(t, 1, "drill", "osd", "4")
	running.until(t, "osd.4 to stop", func() bool { return !d.Lab.Running(3, "osd.4") })
	running.kill(t, d)
	d.Tool(t, "heal").Want(t, 0)
	d.wantCeph(t, "osd stat", "6 up")
	d.WaitHealthy(t)
}

func checkDrillNetwork(t *testing.T, d *Demo) {
	for _, link := range []int{lab.Link0, lab.Link1} {
		connected := func() bool {
			links, err := d.Lab.Links(t.Context(), 1)
			if err != nil {
				t.Fatal(err)
			}
			return links[lab.KnetLink{Peer: 3, Link: link}]
		}
		running := d.background(t, 1, "drill", "network", "pve3", strconv.Itoa(link))
		running.until(t, "corosync to lose the link", func() bool { return !connected() })
		running.wait().Want(t, 0, "the link is up again")
		if !connected() {
			t.Errorf("link %d is still down", link)
		}
	}
}

func checkGoldenPath(t *testing.T, d *Demo) {
	const image = "vm-107-disk-0"
	hasImage := func() bool { return strings.Contains(d.onNode(t, 1, "rbd", "ls"), image) }
	began := time.Now()
	restarted := d.watchRestart(t, 3, "corosync", "mon.pve3", "osd.4")
	running := d.background(t, 1, "drill", "golden-path", "pve3", "--i-understand", "pve3", "--lose-guests")
	running.until(t, "pve3 to go off", func() bool { return !d.Lab.Running(3, "corosync") })
	if !hasImage() {
		t.Error("the test VM has no image in Ceph")
	}
	running.wait().Want(t, 0, "the SHA-256 of image rbd/"+image+" is unchanged", "NodeDown")
	restarted()
	d.WaitMessage(t, began, "CRITICAL Node pve3 ")
	if hasImage() {
		t.Error("the image of the test VM is left")
	}
}

// checkNodeDown uses a test VM, because an earlier drill may have moved all HA guests away.
func checkNodeDown(t *testing.T, d *Demo, way string) {
	restarted := d.watchRestart(t, 3, "corosync", "osd.4")
	running := d.background(t, 1, "drill", "node-down", "pve3", "--i-understand", "pve3", "--lose-guests", "--vm", "--way", way)
	if way == "manual" {
		running.until(t, "the request to pull the plug", func() bool { return strings.Contains(running.output(), "pull the power plug") })
		d.Tool(t, "fault", "node-down", "3").Want(t, 0)
	}
	running.until(t, "corosync to lose pve3", func() bool {
		q, err := d.Lab.Quorum(t.Context(), 1)
		return err == nil && slices.Equal(q.Members, []int{1, 2})
	})
	running.wait().Want(t, 0, "all HA guests of the node run again")
	if slices.Contains([]string{"poweroff", "manual"}, way) {
		d.wantOff(t, 3)
		d.Tool(t, "heal").Want(t, 0)
	}
	restarted()
	d.wantMembers(t, 1, 2, 3)
	d.WaitHealthy(t)
}
