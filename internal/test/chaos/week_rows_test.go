package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

const onlyLateJobs = "only a late job shows it, as in the rows for replication and backups"

// A weekFault is a row of the table of single faults that needs the jobs of a site. Its delays count from onset after the start of the week.
type weekFault struct {
	singleFault
	site   sites.Site
	plan   func(*week) error
	inCore wantedAlert // in both ways
	onPage string
}

func weekFaults() []weekFault {
	const begin = 15 * time.Minute // a replication is due then
	row := func(part, fault string, onset time.Duration, alert wantedAlert) singleFault {
		return singleFault{part: part, fault: fault, onset: onset}.gives(keepsRunning, keepsRunning, alert)
	}

	stopped := sites.BackupJob{ID: "daily", Schedule: "09:00", Storage: "local", Mode: "snapshot", VMIDs: []int{103}, Each: time.Minute}

	return []weekFault{
		{
			singleFault: row("replication", "fails", begin, warns("ReplicationFailed", 45, "102-0")),
			site:        sites.OldServers(),
			plan: func(k *week) error {
				k.after(begin-tick, func() { k.replicas[k.guests[2]].broken = true })
				return k.planBackups()
			},
			inCore: warns("ReplicationFailed", 37, "102-0"),
			onPage: "replication job 102-0 of vm:102 (erp) to pve2 has failed",
		},
		{
			singleFault: row("backups", "stop, and a second run is missed", on(time.Monday, 9), warns("GuestBackupOld", 70, "vm:103")),
			site:        sites.OldServers(),
			plan: func(k *week) error {
				err := k.planBackups()
				k.site.Jobs = append(k.site.Jobs, stopped)
				k.addEarlierBackup(k.nodes[1], stopped, on(time.Monday, 9)-2*day)
				k.after(on(time.Monday, 9)+10*time.Minute, func() { k.changes++ }) // the model scrapes anew only after a change
				return err
			},
			inCore: warns("GuestBackupOld", 41, "qemu/103"),
			onPage: "the scheduled backup to local is overdue for 1 guest",
		},
	}
}

func weekRows() (rows []singleFault) {
	for _, f := range weekFaults() {
		rows = append(rows, f.singleFault)
	}
	return rows
}

func tokenWeekRows() map[string]tokenResult {
	all := map[string]tokenResult{}
	for _, f := range weekFaults() {
		all[f.name()] = fires(f.inCore)
	}
	return all
}

// wantInCore checks that the core has fired only the alert of the row, in time and for its object.
func (f weekFault) wantInCore(t *testing.T, fired []coreAlert) {
	t.Helper()
	if len(fired) != 1 || fired[0].name != f.inCore.name || fired[0].labels.Get("id") != f.inCore.names[0] {
		t.Fatalf("the core fires %v, want %s for %s", fired, f.inCore.name, f.inCore.names[0])
	}
	if delay := fired[0].at - f.onset; delay < 0 || delay > f.inCore.within {
		t.Errorf("the core fires %s after %s, want at most %s", f.inCore.name, delay, f.inCore.within)
	}
}

func TestSingleFaultsOfScheduledJobs(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, f := range weekFaults() {
		t.Run(f.name(), func(t *testing.T) {
			want := f.alerts[0]
			k := playWeekWith(t, options{core: true}, f.site, outsideWithRelay, f.onset+want.within, f.plan)

			got := k.sequence.messages
			if len(got) != 1 || got[0].at < f.onset || !strings.Contains(got[0].text, want.name) || !strings.Contains(got[0].text, want.names[0]) {
				t.Fatalf("want one message with %s and %s, got %v", want.name, want.names[0], got)
			}
			t.Logf("after %s:\n%s", got[0].at-f.onset, got[0].text)
			f.wantInCore(t, k.sequence.coreAlerts)
		})
	}
}

func TestSingleFaultsOfScheduledJobsWithAToken(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, f := range weekFaults() {
		t.Run(f.name(), func(t *testing.T) {
			playTokenWeekThen(t, f.site, f.onset+f.inCore.within, f.plan, func(r *tokenRun) {
				f.wantInCore(t, r.coreAlerts())
				if headline, head := r.page(); headline != "healthy, but with 1 warning" || !strings.Contains(head, f.onPage) {
					t.Errorf("want a warning with %q, but the page says: %s", f.onPage, head)
				}
			})
		})
	}
}

// No task fails then. The first run that pve2 misses is due after 15 minutes.
func TestASchedulerThatHangsFiresReplicationFailedInBothWays(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const end = 125 * time.Minute
	plan := func(k *week) error {
		k.after(10*time.Minute, func() { k.breakUnit(k.nodes[1], unitScheduler, unitHangs) })
		return k.planBackups()
	}
	check := func(way string, fired []coreAlert) {
		var got []string
		for _, a := range fired {
			got = append(got, a.name+" "+a.labels.Get("id"))
		}

		slices.Sort(got)
		if want := []string{"ReplicationFailed 103-0", "ReplicationFailed 104-0"}; !slices.Equal(got, want) {
			t.Errorf("with the %s, the core fires %v, want %v", way, fired, want)
		}
	}

	check("package", playWeekWith(t, options{core: true}, sites.OldServers(), outsidePlain, end, plan).sequence.coreAlerts)
	playTokenWeekThen(t, sites.OldServers(), end, plan, func(r *tokenRun) { check("token", r.coreAlerts()) })
}

// coreAlerts returns the alerts that have fired.
func (r *tokenRun) coreAlerts() (all []coreAlert) {
	for _, a := range r.fired {
		all = append(all, a.coreAlert)
	}
	return all
}
