package bootwatch

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestARequestedStopOfADaemonIsNoCrash(t *testing.T) {
	n := newNode(t)
	n.Stop(n.now, "corosync.service")
	n.Fail(n.now, "corosync.service")
	n.Fail(n.now, "ceph-osd@3.service")
	n.Started(n.now, "ceph-osd@3.service")
	n.Fail(n.now, "postfix.service")
	n.Fail(n.now.Add(time.Minute), "ceph-osd@3.service")
	n.Fail(n.now.Add(time.Minute), "pvedaemon.service")
	n.Started(n.now.Add(2*time.Minute), "pvedaemon.service")
	want := []Daemon{
		{Name: "corosync", Stopped: n.now},
		{Name: "osd.3", OfCeph: true, Crashed: n.now.Add(time.Minute), Dead: true},
		{Name: "pvedaemon", Crashed: n.now.Add(time.Minute)},
	}
	w := New(n.config)
	for range 2 {
		v, err := update(t, w)
		slices.SortFunc(v.Daemons, func(a, b Daemon) int { return strings.Compare(a.Name, b.Name) })
		if d := cmp.Diff(want, v.Daemons); d != "" || err != nil || !v.NearMiss.IsZero() {
			t.Errorf("error %v, near miss at %s, daemons:\n%s", err, v.NearMiss, d)
		}
		w.cursor = "" // as after an error of journalctl
	}
}

func TestADaemonIsDeadFromAFailedRestartUntilItStarts(t *testing.T) {
	n := newNode(t)
	w := New(n.config)
	for i, step := range []struct {
		name string
		log  func(at time.Time, unit string)
		dead bool
	}{
		{"the boot starts it", n.Started, false},
		{"an update stops it", n.Stop, false},
		{"systemd has to kill it", n.Fail, false},
		{"the new version does not start", n.FailToStart, true},
		{"it is repaired", n.Started, false},
		{"the node shuts down", n.Stop, false},
	} {
		step.log(n.now.Add(time.Duration(i)*time.Second), "chrony.service")
		v, err := update(t, w)
		if err != nil || len(v.Daemons) != 1 || v.Daemons[0].Dead != step.dead {
			t.Errorf("%s: got %+v and error %v, want Dead = %t", step.name, v.Daemons, err, step.dead)
		}
	}
}

// withChrony is a node on which chrony is enabled.
type withChrony struct{ *node }

func (n withChrony) Open(name string) (fs.File, error) {
	if strings.HasSuffix(name, ".wants/chrony.service") {
		return fstest.MapFS{name: {}}.Open(name)
	}
	return n.node.Open(name)
}

func TestAChronyThatStaysStoppedIsDeadIfItIsEnabled(t *testing.T) {
	for _, isEnabled := range []bool{true, false} {
		n := newNode(t)
		if isEnabled {
			n.config.Root = withChrony{n}
		}
		w := New(n.config)
		n.Stop(n.now, "chrony.service")

		for _, want := range []bool{false, isEnabled} {
			n.now = n.now.Add(90 * time.Second)
			if v, err := update(t, w); err != nil || len(v.Daemons) != 1 || v.Daemons[0].Dead != want {
				t.Errorf("enabled %t: got %+v and error %v, want Dead = %t", isEnabled, v.Daemons, err, want)
			}
		}
	}
}

func TestTheNotifyWorkerIsWatched(t *testing.T) {
	n := newNode(t)
	n.Fail(n.now, "pve-notify-worker.service")
	if v, err := update(t, New(n.config)); err != nil || len(v.Daemons) != 1 || !v.Daemons[0].Dead {
		t.Errorf("got %+v and error %v", v.Daemons, err)
	}
}

// withMaskedChrony is a node after `systemctl mask chrony`, which leaves the link that enables the unit.
type withMaskedChrony struct{ withChrony }

func (n withMaskedChrony) Open(name string) (fs.File, error) {
	if name == "etc/systemd/system/chrony.service" {
		return fstest.MapFS{name: {Mode: fs.ModeDevice | fs.ModeCharDevice}}.Open(name) // a link to /dev/null
	}
	return n.withChrony.Open(name)
}

func TestAMaskedChronyIsNotDead(t *testing.T) {
	n := newNode(t)
	n.config.Root = withMaskedChrony{withChrony{n}}
	n.Stop(n.now, "chrony.service")
	n.now = n.now.Add(10 * time.Minute)

	if v, err := update(t, New(n.config)); err != nil || len(v.Daemons) != 1 || v.Daemons[0].Dead {
		t.Errorf("got %+v and error %v", v.Daemons, err)
	}
}
