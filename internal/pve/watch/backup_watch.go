package watch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	scheduleInterval    = time.Minute
	scheduleReadTimeout = 30 * time.Second
	// backupGracePeriod is how long after the scheduled start of a job its backups are expected to exist. It is long because a job can wait
	// for other jobs, and saves one guest after the other.
	backupGracePeriod = 24 * time.Hour
	// maxJobInterval is the time between two runs of a yearly job.
	maxJobInterval = 367 * 24 * time.Hour
)

// A GuestSchedule says which backups a guest of this node should have.
type GuestSchedule struct {
	ID      string    // qemu/100
	Jobs    int       // the number of enabled jobs that select the guest and will run again
	Created time.Time // zero if unknown; older backups belong to an earlier guest with the same VMID
	Due     []DueBackup
	// OtherJobNodes are the nodes of the jobs that would select the guest, but are limited to another node.
	OtherJobNodes []string

	// Arrived is the time from which the guest is known to be on its node. It may have been there for longer.
	Arrived    time.Time
	Selections []JobSelection
}

// A JobSelection is an enabled job that selects a guest.
type JobSelection struct {
	Schedule, Storage string
	// SeenSince is when this exporter first saw that the job selects the guest. Selections keeps it across a restart.
	SeenSince time.Time
	// IsNew is true if the job did not select the guest at the read before, or had another schedule then.
	IsNew bool
}

// A DueBackup is the backup that a guest should have on a storage.
type DueBackup struct {
	Storage string
	// At is the scheduled start of the job's last run that should be complete by now (see backupGracePeriod). It is zero if there was no
	// such run since the job began to select the guest.
	At time.Time
	// Since is the time from which the job is known to select the guest. The job may have selected it for longer.
	Since time.Time
}

// A ScheduleWatch reads the backup jobs and the guests from the cluster file system. It is safe for concurrent use.
type ScheduleWatch struct {
	node   string
	now    func() time.Time // returns the time in the time zone of the node, which the schedules use
	read   func() ([]GuestSchedule, error)
	flight *source.Flight[[]GuestSchedule]
	last   atomic.Pointer[scheduleResult]

	scheduleMemory // it needs no lock, because only one read runs at a time
}

// A scheduleMemory is what a watch of the backup jobs remembers between two reads. It has the guests of all nodes. Otherwise a guest that
// migrates would look like a new one.
type scheduleMemory struct {
	guests map[string]*scheduledGuest // by VMID
	readAt time.Time                  // of the last complete read
}

type scheduleResult struct {
	guests []GuestSchedule
	err    error
}

// A scheduledGuest is what a ScheduleWatch remembers of a guest between two reads.
type scheduledGuest struct {
	kind, node string
	created    time.Time
	changed    time.Time // the modification time of its configuration file when the guest was first seen
	arrived    time.Time // as in GuestSchedule
	absent     int       // the number of consecutive reads that did not find the guest
	selections []selection
}

// A selection records that a backup job includes a guest, and since when.
type selection struct {
	schedule, storage string
	since             time.Time
	seenSince         time.Time // the read that first found it
	observed          bool      // the exporter saw the selection begin; if false, it may have begun long before since
}

// NewScheduleWatch returns a ScheduleWatch for the guests of node. etcPVE is the mount point of the cluster file system.
func NewScheduleWatch(node, etcPVE string, now func() time.Time) *ScheduleWatch {
	w := &ScheduleWatch{
		node:   node,
		now:    now,
		flight: source.NewFlight[[]GuestSchedule](source.NewStats("pmxcfs", nil), scheduleReadTimeout),
	}
	w.guests = map[string]*scheduledGuest{}
	w.read = pve.FromFiles(etcPVE, w.ReadFiles)
	w.last.Store(&scheduleResult{err: errors.New("the backup jobs have not been read yet")})
	return w
}

// NodeTime returns the current time in the time zone that /etc/localtime has now. time.Now would not notice a change of the zone, because
// Go loads time.Local only once.
func NodeTime() time.Time {
	data, err := source.ReadFile("/etc/localtime")
	if _, set := os.LookupEnv("TZ"); set || err != nil {
		return time.Now()
	}
	zone, err := time.LoadLocationFromTZData("Local", data)
	if err != nil {
		return time.Now()
	}
	return time.Now().In(zone)
}

// Run reads the files regularly until ctx ends.
func (w *ScheduleWatch) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, scheduleInterval) {
		guests, err := w.flight.Do(ctx, w.read)
		if err != nil {
			err = fmt.Errorf("read the backup jobs: %w", err)
		}
		w.last.Store(&scheduleResult{guests: guests, err: err})
	}
}

// Schedules returns the result of the last read. If the only error is that a job has an invalid schedule, it returns the guests together
// with that error.
func (w *ScheduleWatch) Schedules() ([]GuestSchedule, error) {
	last := w.last.Load()
	return last.guests, last.err
}

// A plannedJob is a job that will run again.
type plannedJob struct {
	backupJob
	due time.Time // the scheduled start of the last run that is at least backupGracePeriod ago
}

// ReadFiles reads the jobs and guests once, as each round of Run does, and returns the schedules of this node's guests. It must not be
// called concurrently.
func (w *ScheduleWatch) ReadFiles(etcPVE fs.FS) ([]GuestSchedule, error) {
	now := w.now()
	jobs, err := readBackupJobs(etcPVE)
	if err != nil {
		return nil, err
	}
	if err := w.readGuests(etcPVE, now); err != nil {
		return nil, err
	}

	planned, invalid := planJobs(jobs, now)
	own := w.schedules(planned, now)[w.node]
	slices.SortFunc(own, func(a, b GuestSchedule) int { return strings.Compare(a.ID, b.ID) })
	return own, invalid
}

// schedules completes a read. It returns the schedules of the guests, by node.
func (m *scheduleMemory) schedules(jobs []plannedJob, now time.Time) map[string][]GuestSchedule {
	byNode := map[string][]GuestSchedule{}
	for vmid, g := range m.guests {
		if g.absent == 0 {
			byNode[g.node] = append(byNode[g.node], m.schedule(vmid, g, jobs, now))
		}
	}

	m.readAt = now
	return byNode
}

// planJobs returns the jobs that will run again within a year, and an error for each invalid schedule. A job with a date in the past or in
// the far future is left out, because users set such a date for a job that they only start by hand.
func planJobs(jobs []backupJob, now time.Time) ([]plannedJob, error) {
	var planned []plannedJob
	var errs []error
	for _, j := range jobs {
		if !j.valid {
			errs = append(errs, fmt.Errorf("the schedule %.80q of job %s is not a calendar event: correct it in Datacenter > Backup",
				j.schedule, j.name))
			continue
		}
		if next, again := j.event.Next(now); again && next.Sub(now) <= maxJobInterval {
			due, _ := j.event.Last(now.Add(-backupGracePeriod))
			planned = append(planned, plannedJob{backupJob: j, due: due})
		}
	}
	return planned, errors.Join(errs...)
}

// schedule records in g which jobs select the guest, and returns the backups that the guest should have.
func (m *scheduleMemory) schedule(vmid string, g *scheduledGuest, jobs []plannedJob, now time.Time) GuestSchedule {
	s := GuestSchedule{ID: pve.GuestIDOfKind(g.kind, vmid).Label(), Created: g.created, Arrived: g.arrived}
	var selections []selection
	for _, j := range jobs {
		if !j.selects(vmid, g.node) {
			if j.selects(vmid, j.node) && !slices.Contains(s.OtherJobNodes, j.node) {
				s.OtherJobNodes = append(s.OtherJobNodes, j.node)
			}
			continue
		}

		selected := m.selectionOf(g, j, now)
		selections = append(selections, selected)
		s.Selections = append(s.Selections, JobSelection{Schedule: j.schedule, Storage: j.storage, SeenSince: selected.seenSince, IsNew: selected.observed})

		due := DueBackup{Storage: j.storage, At: j.due, Since: selected.since}
		if selected.observed && j.due.Before(selected.since) { // the job did not select the guest yet at that run
			due.At = time.Time{}
		}
		s.Jobs++
		s.addDue(due)
	}
	g.selections = selections
	return s
}

// selectionOf returns since when job j selects guest g. A job is identified by its schedule and its storage.
func (m *scheduleMemory) selectionOf(g *scheduledGuest, j plannedJob, now time.Time) selection {
	for _, known := range g.selections {
		if known.schedule == j.schedule && known.storage == j.storage {
			return known
		}
	}

	if m.readAt.IsZero() {
		// At the first read, the only evidence is the modification times of the job's files and of the guest's configuration. The job has
		// selected the guest at least since the later of the two.
		return selection{schedule: j.schedule, storage: j.storage, since: later(j.changed, g.changed), seenSince: now}
	}
	return selection{schedule: j.schedule, storage: j.storage, since: now, seenSince: now, observed: true}
}

// addDue adds the backup that a job should have made. If two jobs use the same storage, it keeps the one with the later run.
func (s *GuestSchedule) addDue(due DueBackup) {
	i := slices.IndexFunc(s.Due, func(d DueBackup) bool { return d.Storage == due.Storage })
	switch {
	case i < 0:
		s.Due = append(s.Due, due)
	case due.At.After(s.Due[i].At):
		s.Due[i] = due
	}
}

// A guestFile is the configuration file of a guest. name is its path below /etc/pve.
type guestFile struct{ name, vmid, kind, node string }

// listGuestFiles lists the configuration files of the guests of all nodes.
func listGuestFiles(etcPVE fs.FS) ([]guestFile, error) {
	nodes, err := fs.ReadDir(etcPVE, "nodes")
	if errors.Is(err, fs.ErrNotExist) {
		// If pmxcfs is not mounted, /etc/pve is an empty directory. That must be an error, and not a cluster without guests.
		_, err = fs.Stat(etcPVE, ".members")
	}
	if err != nil {
		return nil, err
	}

	var all []guestFile
	for _, node := range nodes {
		for _, kind := range []string{pve.KindVM, pve.KindContainer} {
			dir := pve.GuestDir(node.Name(), kind)
			files, err := fs.ReadDir(etcPVE, dir)
			if err != nil && node.IsDir() && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
			for _, f := range files {
				if vmid, ok := strings.CutSuffix(f.Name(), ".conf"); ok {
					all = append(all, guestFile{name: path.Join(dir, f.Name()), vmid: vmid, kind: kind, node: node.Name()})
				}
			}
		}
	}
	return all, nil
}

// creationTime matches the creation time in the configuration of a VM. Proxmox VE writes it since version 7.1.
var creationTime = regexp.MustCompile(`(?m)^meta:.*\bctime=(\d+)`)

// readGuests brings the list of guests up to date. It reads the configuration of each guest once.
func (w *ScheduleWatch) readGuests(etcPVE fs.FS, now time.Time) error {
	files, err := listGuestFiles(etcPVE)
	if err != nil {
		return err
	}

	found := map[string]bool{}
	for _, f := range files {
		found[f.vmid] = true
		g := w.guests[f.vmid]
		if g == nil || g.kind != f.kind {
			if g, err = w.newGuest(etcPVE, f, now); err != nil {
				return err
			}
			w.guests[f.vmid] = g
		}
		g.seeOn(f.node, now)
	}

	w.forgetAbsent(found)
	return nil
}

// seeOn records that a read has found the guest on a node.
func (g *scheduledGuest) seeOn(node string, now time.Time) {
	if g.node != node {
		g.arrived = now
	}
	g.node = node
	g.absent = 0
}

// forgetAbsent removes the guests that no longer exist. found has the VMIDs of this read.
func (m *scheduleMemory) forgetAbsent(found map[string]bool) {
	for vmid, g := range m.guests {
		if !found[vmid] {
			g.absent++
		}
		if g.absent > 1 { // a single read can miss a guest that is moving to another node
			delete(m.guests, vmid)
		}
	}
}

// newGuest reads the configuration of a guest that is seen for the first time, and finds out when the guest was created.
func (w *ScheduleWatch) newGuest(etcPVE fs.FS, f guestFile, now time.Time) (*scheduledGuest, error) {
	text, changed, err := readWithTime(etcPVE, f.name)
	if err != nil {
		return nil, err
	}
	// The previous read did not find the guest, so it was created after w.readAt. That time is zero at the first read. If the configuration
	// has a later creation time, that one is used. A move to another node sets the modification time of the configuration.
	g := &scheduledGuest{kind: f.kind, node: f.node, changed: changed, arrived: changed, created: w.readAt}
	if m := creationTime.FindStringSubmatch(text); m != nil {
		if seconds, err := strconv.ParseInt(m[1], 10, 64); err == nil && seconds <= now.Unix() {
			g.created = later(g.created, time.Unix(seconds, 0))
		}
	}
	return g, nil
}
