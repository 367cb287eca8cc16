package bootwatch

import (
	"io/fs"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Daemon is a service of Proxmox VE or Ceph that has started, failed or was stopped in this boot.
type Daemon struct {
	Name    string // such as osd.3 or corosync
	OfCeph  bool
	Crashed time.Time // the last failure; zero if there was none
	Stopped time.Time // the last stop or restart that was requested from systemd; zero if there was none
	Dead    bool      // the daemon has failed and has not started since; or it is chrony, and was left stopped
}

var (
	cephUnit    = lazyregexp.New(`^ceph-(osd|mon|mgr|mds)@([\w.-]{1,64})\.service$`)
	clusterUnit = lazyregexp.New(`^(chrony|corosync|corosync-qdevice|pve-cluster|pve-ha-crm|pve-ha-lrm|` +
		`pve-notify-worker|pvedaemon|pveproxy|pvescheduler|pvestatd|watchdog-mux)\.service$`)
)

type daemonName struct {
	name   string
	ofCeph bool
}

// daemonOf returns the daemon that a message of systemd is about.
func daemonOf(e journal.Entry) (daemonName, bool) {
	if e.PID != 1 || !e.Root {
		return daemonName{}, false
	}
	if found := cephUnit.FindStringSubmatch(e.Unit); found != nil {
		return daemonName{name: found[1] + "." + found[2], ofCeph: true}, true
	}
	if found := clusterUnit.FindStringSubmatch(e.Unit); found != nil {
		return daemonName{name: found[1]}, true
	}
	return daemonName{}, false
}

// daemonEvents has the uptime of the node at the last start, failure and requested stop of a daemon. 0 means that there was none.
type daemonEvents struct {
	started, failed, stopped time.Duration
}

// withEntry returns d updated with a message of systemd about the daemon. The same message may be passed twice, because each time only
// moves forward.
//
// An automatic restart after a failure does not count as a requested stop, because systemd logs "Stopping" only for a running unit.
func (d daemonEvents) withEntry(e journal.Entry) daemonEvents {
	// A failure during a requested stop is no crash: systemd also marks a unit as failed if it has to kill it, by default after 90 s.
	const maxStopDuration = 2 * time.Minute
	hasStartedAgain := d.stopped < d.started && d.started < e.Uptime
	isStopping := d.stopped > 0 && e.Uptime < d.stopped+maxStopDuration && !hasStartedAgain

	switch {
	case strings.HasPrefix(e.Message, "Started "):
		d.started = max(d.started, e.Uptime)
	case strings.HasPrefix(e.Message, "Stopping "):
		d.stopped = max(d.stopped, e.Uptime)
	case strings.Contains(e.Message, "Failed with result") && !isStopping:
		d.failed = max(d.failed, e.Uptime)
	case strings.HasPrefix(e.Message, "Failed to start ") && isStopping: // the second half of a restart, as in an update
		d.failed = max(d.failed, e.Uptime)
	}
	return d
}

// viewDaemons returns View.Daemons. It converts the uptimes of the events to wall-clock times.
func (w *Watch) viewDaemons(b boot) (all []Daemon) {
	for name, events := range w.daemons {
		d := Daemon{Name: name.name, OfCeph: name.ofCeph, Dead: events.failed > events.started}
		if events.failed > 0 {
			d.Crashed = b.at.Add(events.failed)
		}
		if events.stopped > 0 {
			d.Stopped = b.at.Add(events.stopped)
		}
		if d.Name == "chrony" && events.stopped > events.started {
			d.Dead = d.Dead || w.isClockLeftAlone(d.Stopped)
		}
		all = append(all, d)
	}
	return all
}

// isClockLeftAlone reports whether chrony has been stopped for longer than a restart takes, although it is enabled. A person who
// replaces it by another time service also disables or masks it, or removes its package.
func (w *Watch) isClockLeftAlone(stoppedAt time.Time) bool {
	const maxRestart = 2 * time.Minute
	if w.config.Now().Sub(stoppedAt) < maxRestart {
		return false
	}
	if unit, err := fs.Stat(w.config.Root, "etc/systemd/system/chrony.service"); err == nil && unit.Size() == 0 {
		return false // it is masked: the unit is empty, or a link to /dev/null
	}
	_, err := fs.Stat(w.config.Root, "etc/systemd/system/multi-user.target.wants/chrony.service") // a link to the unit
	return err == nil
}
