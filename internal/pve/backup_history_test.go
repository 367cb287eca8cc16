package pve

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve/calendar"
)

// historyOfJobs plays jobs that are written as SCHEDULE|RETENTION, separated by semicolons.
func historyOfJobs(t *testing.T, jobs string, now time.Time) BackupHistory {
	t.Helper()
	var schedules []calendar.Event
	var retentions []Retention
	for job := range strings.SplitSeq(jobs, ";") {
		schedule, retention, _ := strings.Cut(job, "|")
		event, err := calendar.Parse(schedule)
		if err != nil {
			t.Fatal(err)
		}
		schedules = append(schedules, event)
		retentions = append(retentions, Retention(ParseProperties(retention)))
	}
	return HistoryOf(schedules, retentions, now)
}

func TestAHistoryIsShorterOnlyIfBackupsAreDeletedEarlier(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Vienna")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		before, after  string
		shorter, rarer bool
	}{
		{before: "02:00|keep-last=14", after: "hourly|keep-last=14", shorter: true},
		{before: "02:00|keep-last=14", after: "2,14:00|keep-last=14", shorter: true},
		{before: "02:00|keep-last=14", after: "02:00|keep-last=14;hourly|keep-last=14", shorter: true},
		{before: "02:00|keep-last=14", after: "02:00|keep-last=13", shorter: true},
		{before: "02:00|keep-last=14,keep-monthly=12", after: "hourly|keep-last=14,keep-monthly=12", shorter: true},
		{before: "02:00|keep-daily=30", after: "02:00|keep-daily=30;sun 03:00|keep-last=2", shorter: true},
		{before: "02:00|keep-daily=7,keep-yearly=3", after: "02:00|keep-daily=7,keep-weekly=20", shorter: true},
		{before: "02:00|", after: "02:00|keep-daily=5000", shorter: true},
		{before: "02:00|keep-daily=5000", after: "02:00|keep-daily=2000", shorter: true},
		{before: "02:00|keep-daily=60", after: "sun 02:00|keep-daily=4", shorter: true, rarer: true},

		{before: "02:00|keep-last=14", after: "03:30|keep-last=14"},
		{before: "02:00|keep-last=14", after: "02:00|keep-daily=14,keep-weekly=8,keep-monthly=12"},
		{before: "02:00|keep-daily=14", after: "hourly|keep-daily=14"},
		{before: "02:00|keep-daily=14", after: "*/15|keep-hourly=24,keep-daily=14"},
		{before: "02:00|keep-daily=7,keep-monthly=3", after: "23:00|keep-daily=7,keep-weekly=4,keep-monthly=3"},
		{before: "sun 02:00|keep-last=8", after: "wed 02:00|keep-weekly=8"},
		{before: "02:00|keep-last=14", after: "02:00|keep-all=1"},
		{before: "02:00|keep-last=14", after: "sun 02:00|keep-last=14", rarer: true},
		{before: "02:00|keep-last=14", after: "1-1 02:00|keep-last=14", rarer: true},
	} {
		for month := time.January; month <= time.December; month += 2 {
			now := time.Date(2027, month, 20, 12, 0, 0, 0, zone)
			before, after := historyOfJobs(t, tt.before, now), historyOfJobs(t, tt.after, now)
			if after.IsShorterThan(before) != tt.shorter || after.IsRarerThan(before) != tt.rarer {
				t.Errorf("%s to %s in %s: %+v to %+v, want shorter %t and rarer %t", tt.before, tt.after, month, before, after, tt.shorter, tt.rarer)
			}
		}
	}
}

func TestTheRetentionOfAJobIsItsOwnOrThatOfItsStorageOrItsNode(t *testing.T) {
	defaults := ParseBackupDefaults("# vzdump default settings\n#remove: 0\nprune-backups: keep-last=3\r\n")
	weekly := Storage{Prune: Properties{"keep-weekly": "2"}}
	for want, got := range map[string]Retention{
		"keep-daily=1":  BackupJob{Prune: Properties{"keep-daily": "1"}}.RetentionOn(weekly, defaults),
		"keep-weekly=2": BackupJob{}.RetentionOn(weekly, defaults),
		"keep-last=3":   BackupJob{}.RetentionOn(Storage{}, defaults),
		"keep-last=4":   BackupJob{}.RetentionOn(Storage{}, ParseBackupDefaults("maxfiles: 4")),
		"keep-all":      BackupJob{}.RetentionOn(weekly, ParseBackupDefaults("remove: 0")),
	} {
		if got.String() != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAJobOfAPoolIgnoresItsExclusions(t *testing.T) {
	guest := Resource{VMID: Int{V: 100, Known: true}, Pool: "web"}
	ofPool := BackupJob{Pool: "web", Exclude: List{"100"}}
	ofAll := BackupJob{All: Bool{V: true}, Exclude: List{"200", "100"}}
	if !ofPool.Includes(guest) || !ofPool.Selector()(guest) || ofAll.Includes(guest) || ofAll.Selector()(guest) {
		t.Error("exclude must count with all, and not with a pool")
	}
}
