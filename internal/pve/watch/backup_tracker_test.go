package watch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

type loggedBackup struct{ id, status, log string }

const (
	allToPBS = "INFO: starting new backup job: vzdump --all 1 --exclude 103 --storage pbs\n"
	began100 = "INFO: Starting Backup of VM 100 (qemu)\n"
	saved100 = began100 + "INFO: Finished Backup of VM 100 (00:00:41)\n"
	saved101 = "INFO: Starting Backup of VM 101 (lxc)\nINFO: Finished Backup of VM 101 (00:00:02)\n"
	error100 = "ERROR: Backup of VM 100 failed - VM is locked (snapshot)\n"
)

func goodJob() loggedBackup { return loggedBackup{"", "OK", allToPBS + saved100 + saved101} }
func oneFails() loggedBackup {
	return loggedBackup{"", "job errors", allToPBS + began100 + error100 + saved101}
}

func byHand(storage, status, log string) loggedBackup {
	return loggedBackup{"100", status, "INFO: starting new backup job: vzdump 100 --storage " + storage + "\n" + log}
}

// A backupNode is pve1 with its exporter, and the API of pve2. Its time begins when the job for pbs is due.
type backupNode struct {
	t       *testing.T
	files   fstest.MapFS
	second  int
	tracker *BackupTracker
	answers map[string]string // of the API, by path
	calls   int
}

func newBackupNode(t *testing.T) *backupNode {
	n := &backupNode{t: t, files: fstest.MapFS{}, answers: map[string]string{"/nodes/pve2/tasks": "[]"}}
	n.write("etc/pve/jobs.cfg", jobSection("schedule "+taskEpoch.Format("15:04"), "all 1", "exclude 103", "storage pbs")+
		jobSection("schedule "+taskEpoch.Add(5*time.Hour).Format("15:04"), "vmid 101,103", "storage nas"))
	n.write("etc/pve/user.cfg", "pool:prod::101,102::\n")
	n.write("etc/pve/.members", `{"nodename":"pve1","cluster":{"name":"a","quorate":1},"nodelist":{"pve1":{"id":1,"online":1},"pve2":{"id":2,"online":1}}}`)
	n.write(taskFolder+"/index", "")
	n.place100("pve1")
	n.start(nil)
	return n
}

func (n *backupNode) write(name, text string) { n.files[name] = &fstest.MapFile{Data: []byte(text)} }
func (n *backupNode) now() time.Time          { return taskEpoch.Add(time.Duration(n.second) * time.Second) }

// place100 moves VM 100 to a node, or deletes it.
func (n *backupNode) place100(node string) {
	ids := `"101":{"node":"pve1","type":"lxc"},"102":{"node":"pve2","type":"qemu"},"103":{"node":"pve1","type":"qemu"}`
	if node != "" {
		ids += `,"100":{"node":"` + node + `","type":"qemu"}`
	}
	n.write("etc/pve/.vmlist", `{"ids":{`+ids+`}}`)
}

func (n *backupNode) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	n.calls++
	path, _, _ = strings.Cut(path, "?")
	if n.answers[path] == "" {
		return errors.New("no route to host")
	}
	return json.Unmarshal([]byte(n.answers[path]), out)
}

func (n *backupNode) start(saved []byte) {
	etcPVE, _ := fs.Sub(n.files, "etc/pve")
	var err error
	n.tracker, err = NewBackupTracker(BackupSources{
		Runs: func(ctx context.Context) (BackupRuns, error) {
			return newTaskWatch(n.files, float64(n.second)).BackupRuns(ctx)
		},
		Setup: func(context.Context) (BackupSetup, error) { return ReadBackupSetup(etcPVE, n.now()) },
		API:   n,
	}, saved)
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *backupNode) restart() {
	saved, err := n.tracker.Memory()
	if err != nil {
		n.t.Fatal(err)
	}
	n.start(saved)
}

func (n *backupNode) run(kind string, task loggedBackup) {
	u := upid(n.second, n.second, kind, task.id)
	index := n.files[taskFolder+"/index"]
	index.Data = append(index.Data, indexLine(u, n.second+60, task.status)...)
	if task.log != "" {
		n.write(NodeTask{UPID: u, Start: n.now()}.logFile(), task.log)
	}
	n.second += 600
}

func (n *backupNode) runOnPVE2(task loggedBackup) {
	at := n.now().Unix()
	n.answers["/nodes/pve2/tasks"] = fmt.Sprintf(`[{"upid":"u%d","starttime":%[1]d,"endtime":%d,"status":%q}]`, at, at+30, task.status)
	lines := strings.ReplaceAll(task.log, "\n", `"},{"t":"`)
	n.answers[fmt.Sprintf("/nodes/pve2/tasks/u%d/log", at)] = `[{"t":"` + lines + `"}]`
}

// state returns the failures a minute later.
func (n *backupNode) state() string {
	n.second += 60
	err := n.tracker.Update(n.t.Context(), n.now())
	failed := n.tracker.Failed()
	if failed == nil {
		return "unknown"
	}
	var all []string
	for g := range failed.Guests {
		all = append(all, g.ID+"@"+g.Storage)
	}
	slices.Sort(all)
	if failed.Any && all == nil {
		all = append(all, "unnamed")
	}
	if err != nil {
		all = append(all, "error")
	}
	return strings.Join(all, " ")
}

func (n *backupNode) expect(want string) {
	n.t.Helper()
	if got := n.state(); got != want {
		n.t.Errorf("failures %q, want %q", got, want)
	}
}

func TestAFailedBackupNamesItsGuestsUntilTheyAreSaved(t *testing.T) {
	offline := loggedBackup{status: "could not activate storage 'pbs': storage 'pbs' is not online"}
	noLock := loggedBackup{"", "unexpected status", "ERROR: can't acquire lock '/var/run/vzdump.lock' - got timeout\n"}
	deleted := loggedBackup{"", "job errors", goodJob().log + "ERROR: Backup of VM 999 failed - unable to find VM '999'\n"}
	const pool = "INFO: starting new backup job: vzdump --pool prod --storage pbs\n"
	type tasks = []loggedBackup
	for name, tt := range map[string]struct {
		tasks tasks
		want  string
	}{
		"warnings":                        {tasks{{"", "WARNINGS: 2", goodJob().log}}, ""},
		"a good task with an error line":  {tasks{{"", "OK", allToPBS + "ERROR: guest-fsfreeze-thaw failed\n" + saved100}}, ""},
		"one guest fails":                 {tasks{goodJob(), oneFails()}, "qemu/100@pbs"},
		"it fails before its start":       {tasks{{"", "job errors", allToPBS + error100 + saved101}}, "qemu/100@pbs"},
		"it is saved by hand":             {tasks{oneFails(), byHand("pbs", "WARNINGS: 1", saved100)}, ""},
		"it is saved only elsewhere":      {tasks{oneFails(), byHand("nas", "OK", saved100)}, "qemu/100@pbs"},
		"no job needs the storage":        {tasks{byHand("local", "job errors", error100)}, "qemu/100@local"},
		"then any storage is enough":      {tasks{byHand("local", "job errors", error100), goodJob()}, ""},
		"the task is stopped":             {tasks{{"", "interrupted by signal", allToPBS + began100}}, "lxc/101@pbs qemu/100@pbs"},
		"the task of a pool is stopped":   {tasks{{"", "interrupted by signal", pool}}, "lxc/101@pbs"},
		"the node fails after one guest":  {tasks{oneFails(), {"", "unexpected status", allToPBS + saved100}}, "lxc/101@pbs"},
		"the storage is offline":          {tasks{offline}, "lxc/101@pbs qemu/100@pbs"},
		"one of its guests is saved":      {tasks{offline, byHand("pbs", "OK", saved100)}, "lxc/101@pbs"},
		"it is offline at another time":   {tasks{goodJob(), offline}, "unnamed"},
		"a storage without a job":         {tasks{{status: "could not activate storage 'usb': no"}, goodJob()}, "unnamed"},
		"a job does not get the lock":     {tasks{noLock, byHand("pbs", "OK", saved100)}, "unnamed"},
		"it runs again":                   {tasks{noLock, goodJob()}, ""},
		"the log is missing":              {tasks{{status: "job errors"}}, "unnamed"},
		"the log of one guest is missing": {tasks{{id: "100", status: "job errors"}}, "qemu/100@"},
		"the last hook script fails":      {tasks{{"", "command 'hook job-end' failed: exit code 1", goodJob().log}}, "unnamed"},
		"the job lists a deleted guest":   {tasks{deleted, deleted}, "unnamed"},
		"vzdump.conf has the storage":     {tasks{{"100", "job errors", "INFO: starting new backup job: vzdump 100\n" + error100}}, "qemu/100@"},
		"the job is corrected":            {tasks{deleted, goodJob()}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newBackupNode(t)
			for _, task := range tt.tasks {
				n.run("vzdump", task)
				n.state()
			}
			n.expect(tt.want)
			n.start(nil) // an upgrade
			n.expect(tt.want)
			n.write(taskFolder+"/index", "")
			n.restart()
			n.expect(tt.want)
		})
	}
}

// nodeWithFailure returns a node whose job has failed for VM 100.
func nodeWithFailure(t *testing.T) *backupNode {
	n := newBackupNode(t)
	n.run("vzdump", oneFails())
	n.expect("qemu/100@pbs")
	return n
}

func TestAFailedBackupEndsWhenAnotherNodeSavesTheGuest(t *testing.T) {
	n := nodeWithFailure(t)
	n.place100("pve2")
	n.runOnPVE2(oneFails())
	n.expect("qemu/100@pbs")
	clear(n.answers)
	n.expect("qemu/100@pbs error")
	n.runOnPVE2(goodJob())
	n.expect("")
	clear(n.answers)
	n.restart()
	n.expect("")
}

func TestAFailedBackupEndsIfTheGuestWasSavedWhileItsNodeWasOff(t *testing.T) {
	n := nodeWithFailure(t)
	n.runOnPVE2(goodJob())
	n.restart()
	n.expect("")
}

func TestAFailedBackupEndsWithItsGuest(t *testing.T) {
	n := nodeWithFailure(t)
	n.place100("")
	n.expect("")
	n.start(nil)
	n.expect("")

	n = nodeWithFailure(t)
	n.run("qmcreate", loggedBackup{id: "100", status: "OK"})
	n.expect("")
}

func TestOnlyAFailedBackupThatNoJobRepeatsExpires(t *testing.T) {
	n := nodeWithFailure(t)
	n.run("vzdump", byHand("local", "interrupted by signal", began100))
	n.second += 25 * 3600
	n.expect("qemu/100@local qemu/100@pbs")
	n.calls = 0
	n.second += 40 * 86400
	n.expect("qemu/100@pbs")
	if n.calls > 0 {
		t.Errorf("%d API calls for a guest that has not moved", n.calls)
	}
}

func TestTheFirstStartIgnoresOldFailedBackups(t *testing.T) {
	n := newBackupNode(t)
	n.run("vzdump", oneFails())
	n.second += 3 * 86400
	n.expect("")
	n.second -= 400 * 86400 // a boot with a wrong clock
	n.restart()
	n.expect("")
	n.second += 400 * 86400
	n.expect("")
}

func TestAFailedBackupCountsWithoutTheClusterFileSystem(t *testing.T) {
	n := nodeWithFailure(t)
	delete(n.files, "etc/pve/.vmlist")
	n.restart()
	n.expect("qemu/100@pbs error")
	n.start(nil)
	n.expect("unnamed error")
	n.run("vzdump", goodJob())
	n.start(nil)
	n.expect("unknown")
}

func TestAFailedBackupCountsWhateverItsLogHas(t *testing.T) {
	parts := []string{allToPBS, began100, saved100, saved101, error100, "\xff\n"}
	statuses := []string{"job errors", "unexpected status", "interrupted by signal"}
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 300 {
		log := ""
		for _, part := range r.Perm(len(parts))[:r.IntN(len(parts))] {
			log += parts[part]
		}
		task := loggedBackup{"", statuses[i%len(statuses)], log[:r.IntN(len(log)+1)]}
		n := newBackupNode(t)
		n.run("vzdump", task)
		if got := n.state(); got == "" || !n.tracker.Failed().Any {
			t.Fatalf("no failure for %q", task)
		}
	}
}

func TestAMemoryOfBackupsThatCannotBeReadIsAnError(t *testing.T) {
	for _, saved := range []string{"{", "null", `{"version":2,"seen":{}}`} {
		if tracker, err := NewBackupTracker(BackupSources{}, []byte(saved)); err == nil || tracker.Failed() != nil {
			t.Errorf("%s: %v, %v", saved, tracker.Failed(), err)
		}
	}
}

func TestWithoutATokenTheFailureOfAGuestThatHasMovedEndsAfterADay(t *testing.T) {
	n := nodeWithFailure(t)
	n.tracker.others.api = nil
	n.place100("pve2")
	n.expect("qemu/100@pbs")
	n.place100("pve1")
	n.second += 27 * 3600
	n.expect("qemu/100@pbs")
	n.place100("pve2")
	n.expect("")
}

func TestAJobWithOneGuestIsNotMadeByTheJobThatHadTheLock(t *testing.T) {
	n := newBackupNode(t)
	due := "schedule " + taskEpoch.Format("15:04")
	n.write("etc/pve/jobs.cfg", jobSection(due, "all 1", "storage pbs")+jobSection(due, "vmid 100,102", "storage nas"))
	n.run("vzdump", loggedBackup{id: "100", status: "unexpected status"})
	n.run("vzdump", goodJob())
	n.expect("qemu/100@nas")
	n.run("vzdump", byHand("nas", "OK", saved100))
	n.expect("")
}

func TestAFailedBackupInTheFutureLastsUntilTheNextBackup(t *testing.T) {
	for name, save := range map[string]func(*backupNode){
		"on this node":    func(n *backupNode) { n.run("vzdump", goodJob()) },
		"on another node": func(n *backupNode) { n.place100("pve2"); n.runOnPVE2(goodJob()) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newBackupNode(t)
			n.second += 400 * 86400
			n.run("vzdump", oneFails())
			n.expect("qemu/100@pbs")

			n.second -= 400 * 86400
			n.restart()
			n.expect("qemu/100@pbs")
			n.second += 600
			save(n)
			n.expect("")
		})
	}
}

func TestAClockThatIsBehindEndsNoFailedBackup(t *testing.T) {
	n := newBackupNode(t)
	n.run("vzdump", goodJob())
	n.runOnPVE2(goodJob())
	n.second += 600
	n.run("vzdump", oneFails())
	n.expect("qemu/100@pbs")

	for _, step := range []int{-400 * 86400, 400 * 86400} {
		n.second += step
		n.restart()
		n.expect("qemu/100@pbs")
	}
}

func TestATaskFromBeforeAFailedBackupDoesNotEndItWhenTheClockPassesItAgain(t *testing.T) {
	for name, earlier := range map[string]func(*backupNode){
		"a backup":                  func(n *backupNode) { n.run("vzdump", goodJob()) },
		"a backup on another node":  func(n *backupNode) { n.runOnPVE2(goodJob()) },
		"the creation of the guest": func(n *backupNode) { n.run("qmcreate", loggedBackup{id: "100", status: "OK"}) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newBackupNode(t)
			earlier(n)
			n.second += 3600
			n.run("vzdump", oneFails())
			n.expect("qemu/100@pbs")

			n.second -= 2 * 3600
			n.place100("pve2")
			n.expect("qemu/100@pbs")
			n.restart()
			n.second += 3600
			n.expect("qemu/100@pbs")

			n.place100("pve1")
			n.run("vzdump", goodJob())
			n.expect("")
		})
	}
}
