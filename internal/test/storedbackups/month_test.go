package storedbackups

import (
	"context"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/test/pbssim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const day = 24 * time.Hour

// on returns a time of the month, which begins with day 0.
func on(d, hour, minute time.Duration) time.Duration {
	return d*day + hour*time.Hour + minute*time.Minute
}

// A month is a cluster whose guests are saved at 02:00, verified at 05:00 and pruned at 06:00. Only the exporter of pve1 has the token.
type month struct {
	t       *testing.T
	cluster *plainCluster
	server  backupServer

	exporter *collector.Exporter
	stop     func() []byte

	running   []*task
	misplaced int // the VMID whose next backup goes to another namespace
}

const (
	deletedVMID  = 104
	reusedVMID   = 105
	templateVMID = 106
)

func newMonth(t *testing.T) *month {
	m := &month{t: t, server: newBackupServer(t)}
	m.cluster = &plainCluster{fingerprint: m.server.Fingerprint(), guests: map[int]bool{}}
	for vmid := 100; vmid <= templateVMID; vmid++ {
		m.cluster.guests[vmid] = vmid == templateVMID
		for d := range time.Duration(30) {
			m.server.Add(groupOf(vmid), pbssim.Snapshot{Time: time.Now().Add(on(-d-1, 2, 0)), State: pbssim.Verified})
		}

		ofOtherCluster := groupOf(vmid)
		ofOtherCluster.Namespace = "other"
		m.server.Add(ofOtherCluster, pbssim.Snapshot{Time: time.Now().Add(40 * day), State: pbssim.Failed})
	}
	return m
}

func (m *month) start(saved []byte) {
	sources := &exporter.Sources{Statuses: map[string][]func() source.Status{}}
	sources.Node = "pve1"
	sources.ReadPBS(pbs.Config{
		API: m.cluster, Dial: m.server.pipe.Dial, Log: slog.New(slog.DiscardHandler),
		Tokens: func(context.Context) (pbs.Tokens, error) { return m.server.tokens, nil },
	})
	m.exporter, m.stop = startExporter(m.t, sources, saved, m.cluster.spec())
}

// routine does the work of each day. A backup runs for more than an hour, so that each reading of that hour sees it.
func (m *month) routine(timeOfDay time.Duration) {
	vmids := m.cluster.vmids()
	switch {
	case m.cluster.lacksTheStore:
	case timeOfDay == on(0, 2, 0):
		m.beginBackups(vmids)
	case timeOfDay == on(0, 3, 10):
		m.cluster.change(func() {
			for _, t := range m.running {
				t.end = time.Now()
			}
		})
		m.replaceState(vmids, pbssim.Running, pbssim.Unverified)
	case timeOfDay == on(0, 5, 0):
		m.replaceState(vmids, pbssim.Unverified, pbssim.Verified)
	case timeOfDay == on(0, 6, 0):
		for _, vmid := range vmids {
			m.server.KeepLast(groupOf(vmid), 30)
		}
	}
}

func (m *month) beginBackups(vmids []int) {
	m.running = nil
	for _, node := range []string{"pve1", "pve2"} {
		own := slices.DeleteFunc(slices.Clone(vmids), func(vmid int) bool { return nodeOf(vmid) != node })
		m.running = append(m.running, &task{node: node, kind: "vzdump", start: time.Now(), log: backupLog(own...)})
	}
	m.cluster.change(func() { m.cluster.tasks = append(m.cluster.tasks, m.running...) })

	for _, vmid := range vmids {
		g := groupOf(vmid)
		if vmid == m.misplaced {
			g.Namespace = "other"
		}
		m.server.Add(g, pbssim.Snapshot{Time: time.Now(), State: pbssim.Running})
	}
	m.misplaced = 0
}

func (m *month) replaceState(vmids []int, from, to pbssim.State) {
	for _, vmid := range vmids {
		m.server.Change(groupOf(vmid), func(all []pbssim.Snapshot) []pbssim.Snapshot {
			if len(all) > 0 && all[len(all)-1].State == from {
				all[len(all)-1].State = to
			}
			return all
		})
	}
}

func (m *month) addTask(kind string, vmid int) {
	t := &task{node: nodeOf(vmid), kind: kind, id: strconv.Itoa(vmid), start: time.Now(), end: time.Now()}
	m.cluster.tasks = append(m.cluster.tasks, t)
}

func (m *month) destroy(vmid int) {
	m.cluster.change(func() {
		delete(m.cluster.guests, vmid)
		m.addTask("qmdestroy", vmid)
	})
}

func (m *month) create(vmid int) {
	m.cluster.change(func() {
		m.cluster.guests[vmid] = false
		m.addTask("qmcreate", vmid)
	})
}

func (m *month) switchServer(isOff bool) {
	m.server.SetOff(isOff)
	m.cluster.change(func() { m.cluster.lacksTheStore = isOff })
}

func (m *month) events() map[time.Duration]func() {
	withoutNewest := func(all []pbssim.Snapshot) []pbssim.Snapshot { return all[:len(all)-1] }
	restart := func() { m.start(m.stop()) }
	return map[time.Duration]func(){
		// These are no fault.
		on(1, 9, 58):  func() { m.server.KeepLast(groupOf(deletedVMID), 0) },
		on(1, 10, 5):  func() { m.destroy(deletedVMID) },
		on(2, 10, 0):  func() { m.server.KeepLast(groupOf(templateVMID), 0) },
		on(3, 9, 0):   func() { m.destroy(reusedVMID) },
		on(3, 9, 1):   func() { m.server.SetNewest(groupOf(reusedVMID), pbssim.Failed) },
		on(3, 9, 2):   func() { m.create(reusedVMID) },
		on(4, 11, 58): func() { m.switchServer(true) },
		on(4, 12, 8):  func() { m.switchServer(false) },
		on(5, 2, 30):  restart,

		on(6, 6, 1):   func() { m.server.KeepLast(groupOf(100), 1) },
		on(10, 14, 0): func() { m.server.Change(groupOf(101), withoutNewest) },
		on(10, 18, 0): restart,
		on(14, 5, 1):  func() { m.server.SetNewest(groupOf(102), pbssim.Failed) },
		on(14, 18, 0): restart,
		on(18, 1, 0):  func() { m.misplaced = 103 },
		on(22, 8, 0):  func() { m.switchServer(true) },
		on(23, 8, 0):  func() { m.switchServer(false) },
		on(26, 8, 0):  func() { m.server.SetOff(true) }, // only for the exporter
		on(27, 8, 0):  func() { m.server.SetOff(false) },
	}
}

func TestEachFaultOfAMonthSendsOneTrueMessage(t *testing.T) {
	testkit.ReleaseOnly(t)
	r := &recording{series: map[string][]float64{}}
	isRead := regexp.MustCompile(`^quorate_(alert_value|guest_backup|backup_storage_read|source_up)`)

	synctest.Test(t, func(t *testing.T) {
		r.origin = time.Now()
		m := newMonth(t)
		m.start(nil)
		events := m.events()
		for now := time.Duration(0); now < 30*day; now += time.Minute {
			synctest.Wait() // a reading that is due comes first
			m.routine(now % day)
			if event := events[now]; event != nil {
				event()
			}

			synctest.Wait()
			families, _ := m.exporter.Scrape(t.Context(), collector.Filter{}).Gather() // never fails
			r.add(families, isRead)
			time.Sleep(time.Minute)
		}
		m.stop()
	})

	of := func(vmid string) map[string]string {
		return map[string]string{"id": "qemu/" + vmid, "name": "app" + vmid, "storage": "pbs"}
	}
	const checkJobs = " First step: Back the guest up now, and check the prune jobs of the server and the namespace of the storage."
	r.wantMessages(t, coreRules(t, "GuestBackupMissing", "GuestBackupCorrupt", "StorageUnavailable", "QuorateSourceDown"), []message{
		{
			alert: "GuestBackupMissing", labels: of("100"), fault: on(6, 6, 1), told: on(6, 7, 20), lasts: on(7, 6, 0), over: on(7, 8, 10),
			summary:     "Backups of vm:100 are missing on pbs",
			description: "30 backups of vm:100 (app100) have disappeared from pbs at once, which was most of its history. Backups left there: 1, the newest 5 h old." + checkJobs,
		},
		{
			alert: "GuestBackupMissing", labels: of("101"), fault: on(10, 14, 0), told: on(10, 15, 20), lasts: on(11, 3, 9), over: on(11, 3, 25),
			summary:     "Backups of vm:101 are missing on pbs",
			description: "The last task that saved vm:101 (app101) to pbs was OK, but its backup is not there. Backups left there: 29, the newest 37 h old." + checkJobs,
		},
		{
			alert: "GuestBackupCorrupt", labels: of("102"), fault: on(14, 5, 1), told: on(14, 6, 20), lasts: on(15, 3, 9), over: on(15, 3, 25),
			summary: "The newest backup of vm:102 on pbs is corrupt",
			description: "The newest backup of vm:102 (app102) on pbs has failed its verification, or its manifest is damaged. The last verified one is 28 h old. " +
				"First step: Back the guest up now, and verify the new backup in the web interface of the server.",
		},
		{
			alert: "GuestBackupMissing", labels: of("103"), fault: on(18, 3, 10), told: on(18, 3, 35), lasts: on(19, 3, 9), over: on(19, 3, 25),
			summary:     "Backups of vm:103 are missing on pbs",
			description: "The last task that saved vm:103 (app103) to pbs was OK, but its backup is not there. Backups left there: 30, the newest 26 h old." + checkJobs,
		},
		{alert: "StorageUnavailable", fault: on(22, 8, 0), told: on(22, 8, 20), lasts: on(23, 7, 59), over: on(23, 8, 10)},
		{
			alert: "QuorateSourceDown", labels: map[string]string{"source": "pbs", "subject": "exporter"},
			fault: on(26, 8, 0), told: on(26, 9, 10), lasts: on(27, 8, 0), over: on(27, 8, 10),
			summary: "An exporter cannot read Proxmox Backup Server",
			description: "The exporter cannot read the backups on pbs (unreachable), so it is unknown whether they exist. " +
				"First step: Run `quorate check` as root on the exporter's machine, or read the exporter's log.",
		},
	})
}
