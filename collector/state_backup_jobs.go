package collector

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// newGuestGrace is the time that a person has to add a new guest to a backup job.
const newGuestGrace = 24 * time.Hour

// guestsWithoutJob returns the VMIDs of the guests that no enabled backup job saves, except the new ones. It is nil if the jobs were
// not read.
func (s *Scrape) guestsWithoutJob(f MetricSet) map[int]bool {
	uncovered := s.metrics.withoutJob
	if uncovered == nil {
		return nil
	}

	open := s.exporter.sources.Open
	if open == nil {
		open = faults.NewOpen(s.exporter.opts.Now)
	}

	var uptimes map[string]float64
	if len(*uncovered) > 0 {
		uptimes = f.By(metricname.PVEUptimeSeconds, "id")
	}
	all := followGuestsWithoutJob(open, *uncovered, uptimes)
	for _, label := range s.guestsWithoutDisks() {
		if id, isGuest := pve.ParseGuestID(label); isGuest {
			all[id.VMID] = true
		}
	}
	return all
}

// guestsWithoutDisks returns the IDs of the guests of which the last backup has saved only the configuration.
func (s *Scrape) guestsWithoutDisks() []string {
	switch {
	case s.metrics.remote != nil:
		return s.metrics.remote.GuestsWithoutDisks()
	case s.metrics.tasks != nil:
		return s.metrics.tasks.GuestsWithoutDisks()
	}
	return nil
}

// followGuestsWithoutJob returns the VMIDs in uncovered that are not new. The uptime of a guest begins again with each start and each
// migration, so open remembers for how long it has lacked a job.
func followGuestsWithoutJob(open *faults.Open, uncovered []pve.UncoveredGuest, uptimes map[string]float64) map[int]bool {
	isUncovered := map[string]bool{}
	var begun []faults.Fault
	for _, g := range uncovered {
		id := pve.GuestID{Kind: g.Type, VMID: int(g.VMID.V)}
		object := strconv.Itoa(id.VMID)
		isUncovered[object] = true

		age := time.Duration(uptimes[id.Label()]) * time.Second
		if g.HasDisabledJob {
			age = newGuestGrace
		}
		if age > 0 {
			begun = append(begun, faults.Fault{Object: object, Lasted: min(age, newGuestGrace)})
		}
	}

	counted := open.Follow(faults.NoBackupJob, begun, func(f *faults.Fault) pve.Bool {
		f.Lasted = min(f.Lasted, newGuestGrace) // a time that grows would be saved again and again
		return pve.Bool{V: isUncovered[f.Object], Known: true}
	})

	old := map[int]bool{}
	for _, f := range counted {
		if vmid, err := strconv.Atoi(f.Object); err == nil && f.Lasted >= newGuestGrace {
			old[vmid] = true
		}
	}
	return old
}
