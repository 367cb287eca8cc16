package watch

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A backupCluster is a cluster file system and a clock, seen by the exporter of pve1.
type backupCluster struct {
	t     *testing.T
	files fstest.MapFS
	now   time.Time
	watch *ScheduleWatch
}

const dayAndTime = "Mon 02 15:04"

// newBackupCluster starts on Sunday, 14 June at noon, five hours west of UTC. All files are from 1 June.
func newBackupCluster(t *testing.T, files map[string]string) *backupCluster {
	c := &backupCluster{t: t, files: fstest.MapFS{}, now: time.Date(2026, 6, 1, 0, 0, 0, 0, time.FixedZone("", -5*3600))}
	for _, name := range []string{"pve1/qemu-server/100", "pve1/lxc/101", "pve2/qemu-server/102"} {
		c.write("nodes/"+name+".conf", "")
	}
	for name, text := range files {
		c.write(name, text)
	}
	c.now = c.now.Add((13*24 + 12) * time.Hour)
	c.watch = NewScheduleWatch("pve1", "", func() time.Time { return c.now })
	return c
}

func (c *backupCluster) write(name, text string) {
	c.files[name] = &fstest.MapFile{Data: []byte(text), ModTime: c.now}
}

func (c *backupCluster) show(at time.Time) string {
	if at.IsZero() {
		return "none"
	}
	return at.In(c.now.Location()).Format(dayAndTime)
}

// expect reads the files after some time. want has "ID JOBS STORAGE DUE …" for each guest.
func (c *backupCluster) expect(after time.Duration, want string) []GuestSchedule {
	c.t.Helper()
	c.now = c.now.Add(after)
	guests, err := c.watch.ReadFiles(c.files)
	var lines []string
	for _, g := range guests {
		line := fmt.Sprint(g.ID, " ", g.Jobs)
		for _, d := range g.Due {
			line += " " + d.Storage + " " + c.show(d.At)
		}
		lines = append(lines, line)
	}
	if got := strings.Join(lines, "; "); got != want || err != nil {
		c.t.Fatalf("at %s: got %q, %v; want %q", c.show(c.now), got, err, want)
	}
	return guests
}

func jobSection(lines ...string) string {
	return "vzdump: job\n\t" + strings.Join(lines, "\n\t") + "\n\n"
}

func TestBackupsAreDueAsTheEnabledJobsSay(t *testing.T) {
	const none = "lxc/101 0; qemu/100 0"
	for name, c := range map[string]struct{ jobs, cron, want string }{
		"no job":    {want: none},
		"work days": {jobs: jobSection("schedule mon..fri 21:00", "all 1", "storage pbs"), want: "lxc/101 1 pbs Fri 12 21:00; qemu/100 1 pbs Fri 12 21:00"},
		"UTC":       {jobs: jobSection("schedule fri 21:00 UTC", "vmid 100"), want: "lxc/101 0; qemu/100 1 local Fri 12 16:00"},
		"two jobs in one night": {
			jobs: jobSection("schedule sat 03:00", "vmid 100", "storage pbs") + jobSection("schedule sat 01:00", "vmid 100,102", "storage pbs"),
			want: "lxc/101 0; qemu/100 2 pbs Sat 13 03:00",
		},
		"two storages": {
			jobs: jobSection("schedule 02:00", "vmid 100", "storage nas") + jobSection("schedule sun 01:00", "vmid 100", "storage pbs"),
			want: "lxc/101 0; qemu/100 2 nas Sat 13 02:00 pbs Sun 07 01:00",
		},
		"disabled":             {jobs: jobSection("schedule daily", "all 1", "enabled 0"), want: none},
		"a date in the past":   {jobs: jobSection("schedule 2020-01-01", "all 1"), want: none},
		"a date in some years": {jobs: jobSection("schedule 2030-01-01", "all 1"), want: none},
		"weekly":               {jobs: jobSection("schedule weekly", "vmid 100"), want: "lxc/101 0; qemu/100 1 local Mon 08 00:00"},
		"monthly":              {jobs: jobSection("schedule monthly", "vmid 100"), want: "lxc/101 0; qemu/100 1 local Mon 01 00:00"},
		"yearly":               {jobs: jobSection("schedule 06-13", "vmid 100"), want: "lxc/101 0; qemu/100 1 local Sat 13 00:00"},
		"exceptions":           {jobs: jobSection("schedule daily", "exclude 100,102"), want: "lxc/101 1 local Sat 13 00:00; qemu/100 0"},
		"a pool":               {jobs: jobSection("schedule daily", "pool prod"), want: "lxc/101 1 local Sat 13 00:00; qemu/100 0"},
		"another node":         {jobs: jobSection("schedule daily", "vmid 100", "node pve2"), want: none},
		"this node":            {jobs: jobSection("schedule daily", "vmid 100", "node pve1"), want: "lxc/101 0; qemu/100 1 local Sat 13 00:00"},
		"another type of job": {
			jobs: jobSection("schedule daily", "vmid 100") + "realm-sync: ldap\n\tschedule hourly\n\tenabled 0\n",
			want: "lxc/101 0; qemu/100 1 local Sat 13 00:00",
		},
		"legacy jobs": {
			cron: "PATH=\"/usr/bin\"\n30 2 * * 1,4   root vzdump 100 102 --notes-template 'a --storage b' --storage nas --quiet 1\n" +
				"0 1 * * *   root #vzdump --all 1 --storage off\n5 0 * * *   root vzdump --all 1 --exclude 100 --storage pbs\n",
			want: "lxc/101 1 pbs Sat 13 00:05; qemu/100 1 nas Thu 11 02:30",
		},
	} {
		t.Run(name, func(t *testing.T) {
			users := "user:root@pam:1:0::::::\npool:prod/db::100::\npool:prod:Zone 100:101,102:local:\n"
			newBackupCluster(t, map[string]string{"jobs.cfg": c.jobs, "vzdump.cron": c.cron, "user.cfg": users}).expect(0, c.want)
		})
	}
}

func TestNoBackupIsDueFromBeforeAJobSelectedTheGuest(t *testing.T) {
	c := newBackupCluster(t, map[string]string{"jobs.cfg": jobSection("schedule 02:00", "vmid 100,102")})
	if since := c.show(c.expect(0, "lxc/101 0; qemu/100 1 local Sat 13 02:00")[1].Due[0].Since); since != "Mon 01 00:00" {
		t.Errorf("at the start, the guest is selected since %s, want the time of the files", since)
	}
	c.write("jobs.cfg", jobSection("schedule 02:00", "all 1"))
	delete(c.files, "nodes/pve2/qemu-server/102.conf") // it migrates, and one read misses it
	c.expect(time.Minute, "lxc/101 1 local none; qemu/100 1 local Sat 13 02:00")
	c.write("nodes/pve1/qemu-server/102.conf", "")
	guests := c.expect(24*time.Hour, "lxc/101 1 local none; qemu/100 1 local Sun 14 02:00; qemu/102 1 local Sun 14 02:00")
	if !guests[2].Created.IsZero() {
		t.Errorf("a migration has created the guest at %v", guests[2].Created)
	}
	c.expect(14*time.Hour, "lxc/101 1 local Mon 15 02:00; qemu/100 1 local Mon 15 02:00; qemu/102 1 local Mon 15 02:00")
}

func TestAGuestThatGetsAnOldVMIDIsNew(t *testing.T) {
	c := newBackupCluster(t, map[string]string{"nodes/pve1/qemu-server/100.conf": "meta: creation-qemu=9.2.0,ctime=1780000000\n"})
	if created := c.expect(0, "lxc/101 0; qemu/100 0")[1].Created; created.Unix() != 1780000000 {
		t.Errorf("the VM was created at %v", created)
	}
	delete(c.files, "nodes/pve1/lxc/101.conf")
	c.expect(time.Minute, "qemu/100 0")
	c.expect(time.Minute, "qemu/100 0")
	c.write("nodes/pve1/lxc/101.conf", "")
	if created := c.show(c.expect(time.Minute, "lxc/101 0; qemu/100 0")[0].Created); created != "Sun 14 12:02" {
		t.Errorf("the container was created at %s", created)
	}
}

func TestAScheduleThatCannotBeReadIsAnError(t *testing.T) {
	c := newBackupCluster(t, map[string]string{"jobs.cfg": jobSection("schedule 0 2 * * *", "all 1") + jobSection("schedule daily", "vmid 100")})
	guests, err := c.watch.ReadFiles(c.files)
	if err == nil || !strings.Contains(err.Error(), `"0 2 * * *" of job job`) || len(guests) != 2 || guests[0].Jobs != 0 || guests[1].Jobs != 1 {
		t.Errorf("%+v, %v", guests, err)
	}
	if guests, err := NewScheduleWatch("pve1", t.TempDir(), time.Now).read(); guests != nil || err == nil {
		t.Errorf("without the cluster file system: %+v, %v", guests, err)
	}
}

func TestBackupsAreKnownByStorageAndEndWithTheirGuest(t *testing.T) {
	fsys := fstest.MapFS{}
	index := ""
	addTask := func(at int, kind, id, status, log string) {
		u := upid(at, at, kind, id)
		index += indexLine(u, at+1, status)
		fsys["var/log/pve/tasks/index"] = &fstest.MapFile{Data: []byte(index)}
		fsys["var/log/pve/tasks/"+strings.Split(u, ":")[4][7:]+"/"+u] = &fstest.MapFile{Data: []byte(log)}
	}
	backup := func(at int, storage string) {
		addTask(at, "vzdump", "", "OK", "INFO: starting new backup job: vzdump --all 1 --notes-template '{{guestname}}' --storage "+storage+"\n"+
			"INFO: Starting Backup of VM 100 (qemu)\nINFO: Finished Backup of VM 100 (00:00:41)\n"+
			"INFO: Starting Backup of VM 101 (lxc)\nINFO: Finished Backup of VM 101 (00:00:02)\n")
	}
	backup(100, "pbs")
	backup(200, "nas")
	addTask(300, "qmdestroy", "100", "VM is locked (backup)", "")
	addTask(400, "vzdestroy", "101", "OK", "")
	at := func(s int) time.Time { return taskEpoch.Add(time.Duration(s) * time.Second) }
	w := newTaskWatch(fsys, 1000)
	c, err := w.Tasks(t.Context())
	want := map[StoredGuest]time.Time{{"qemu/100", "pbs"}: at(101), {"qemu/100", "nas"}: at(201)}
	if d := cmp.Diff(want, c.Stored) + cmp.Diff(map[string]time.Time{"lxc/101": at(401)}, c.Replaced); d != "" || err != nil || len(c.Backups) != 1 {
		t.Errorf("%v, %v: %s", err, c.Backups, d)
	}
	backup(500, "nas")
	c, _ = w.Tasks(t.Context())
	if d := cmp.Diff(Backups{Last: at(501)}, c.Backups["lxc/101"]); d != "" || len(c.Stored) != 3 {
		t.Errorf("%v: %s", c.Stored, d)
	}
}

// addBackupTask adds a task that has saved guest 100 to pbs, and returns its log file. more comes before the end of the log.
func addBackupTask(fsys fstest.MapFS, start, end int, status, more string) *fstest.MapFile {
	const index = "var/log/pve/tasks/index"
	u := upid(start, start, "vzdump", "")
	if fsys[index] == nil {
		fsys[index] = &fstest.MapFile{}
	}
	fsys[index].Data = append(fsys[index].Data, indexLine(u, end, status)...)
	log := &fstest.MapFile{Data: []byte("INFO: starting new backup job: vzdump 100 --storage pbs\nINFO: Starting Backup of VM 100 (qemu)\n" +
		more + "INFO: Finished Backup of VM 100 (00:00:41)\n")}
	fsys["var/log/pve/tasks/"+strings.Split(u, ":")[4][7:]+"/"+u] = log
	return log
}

// expectSaved reads the tasks, and checks the time of the last backup of guest 100 in seconds.
func expectSaved(t *testing.T, w *TaskWatch, seconds int, wantErr bool) {
	t.Helper()
	c, err := w.Tasks(t.Context())
	want := taskEpoch.Add(time.Duration(seconds) * time.Second)
	if !c.Backups["qemu/100"].Last.Equal(want) || !c.Stored[StoredGuest{"qemu/100", "pbs"}].Equal(want) || (err != nil) != wantErr {
		t.Errorf("%v, %v, error %v; want %v", c.Backups, c.Stored, err, want)
	}
}

func TestABackupWhoseLogCannotBeReadIsAnErrorUntilItCan(t *testing.T) {
	fsys := fstest.MapFS{}
	addBackupTask(fsys, 100, 110, "OK", "")
	second := addBackupTask(fsys, 200, 210, "OK", "")
	second.Mode = fs.ModeDir
	w := newTaskWatch(fsys, 1000)
	expectSaved(t, w, 110, true)
	second.Mode = 0
	expectSaved(t, w, 210, false)

	third := addBackupTask(fsys, 300, 310, "OK", "")
	third.Mode = fs.ModeDir
	addBackupTask(fsys, 400, 410, "OK", "")
	expectSaved(t, w, 410, true)
	third.Mode = 0
	expectSaved(t, w, 410, false)
}

func TestABackupWithAVeryLongLogCounts(t *testing.T) {
	fsys := fstest.MapFS{}
	files := strings.Repeat("INFO: tar: ./var/spool/"+strings.Repeat("x", 1000)+": socket ignored\n", 9000)
	addBackupTask(fsys, 100, 110, "OK", files+strings.Repeat("y", 2*longestBackupLine)+"\n")
	expectSaved(t, newTaskWatch(fsys, 1000), 110, false)
}

func TestABackupThatAPowerFailureEndedIsNotAsNewAsTheNextBoot(t *testing.T) {
	fsys := fstest.MapFS{}
	addBackupTask(fsys, 100, 900, "unexpected status", "")
	expectSaved(t, newTaskWatch(fsys, 1000), 100, false)
}

func TestAGuestHasTheNodesOfTheJobsThatItHasLeft(t *testing.T) {
	c := newBackupCluster(t, map[string]string{"jobs.cfg": jobSection("schedule daily", "vmid 100", "node pve2")})
	guests := c.expect(0, "lxc/101 0; qemu/100 0")
	if got := fmt.Sprint(guests[0].OtherJobNodes, guests[1].OtherJobNodes); got != "[] [pve2]" {
		t.Errorf("got %s", got)
	}
}
