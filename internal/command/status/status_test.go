package status

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

// statusOf reads the status with a transport that refuses writes.
func statusOf(t *testing.T, l *lab) (*Report, string) {
	t.Helper()
	l.Cluster.Nodes = nodes.ReadOnly(l.Cluster.Nodes)
	r, err := Read(t.Context(), l.Cluster)
	if err != nil {
		t.Fatal(err)
	}
	var js bytes.Buffer
	if err := ui.WriteJSON(&js, r); err != nil || !json.Valid(js.Bytes()) {
		t.Errorf("no JSON: %v\n%s", err, js.String())
	}
	return r, r.Text()
}

func TestStatusOfAHealthyCluster(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			l := newLab(t, v)
			r, text := statusOf(t, l)
			if !r.OK() {
				t.Error("not healthy")
			}
			for _, w := range []string{
				"Cluster lab1: healthy (2026-01-01 00:00:40 UTC)", "Quorum     yes, 3 of 3 votes; 2 are needed", "pve1  online, up 1h 0m, 22 of 64 GiB memory used, 2 running guests",
				"HA         3 HA guests, in the requested state", "master  pve1, armed", "Ceph       HEALTH_OK",
				"monitors          3 of 3 in quorum", "OSDs              6 of 6 up, 6 in", "placement groups  128 of 128 active and clean",
				"Tasks      0 running, 0 failed", "Node loss  the cluster survives the loss of any one node",
			} {
				if !strings.Contains(text, w) {
					t.Errorf("%q is missing", w)
				}
			}
			if n := strings.Count(text, "\n"); n > 25 {
				t.Errorf("%d lines are no screen", n)
			}
			if t.Failed() {
				t.Log(text)
			}
		})
	}
}

// writeOn writes a file on a node.
func writeOn(t *testing.T, l *lab, node int, path, text string) {
	t.Helper()
	if exit, _, stderr := l.Fake.RunCommand(node, "tee "+path, text); exit != 0 {
		t.Fatal(stderr)
	}
}

func TestStatusProblems(t *testing.T) {
	testkit.Slow(t)
	lost := func(ids ...int) func(*testing.T, *lab) {
		return func(t *testing.T, l *lab) {
			for _, i := range ids {
				if err := l.Fake.SetNodeDown(i, true); err != nil {
					t.Fatal(err)
				}
			}
			l.Fake.Advance(20 * time.Second)
		}
	}
	for _, tt := range []struct {
		name string
		do   func(t *testing.T, l *lab)
		want []string
		not  []string
	}{
		{"a node is offline", lost(3), []string{
			"! pve3 is offline (for 22s since 00:00:38)\n    ! Ceph monitor mon.pve3 is not in quorum\n    ! osd.4, osd.5 on pve3 are down\n" +
				"    ! 128 of 128 placement groups are degraded; Ceph has no place for a third copy until OSDs are back\n" +
				"    ! the cluster does not survive the loss of pve1 or pve2\n",
			"Quorum     yes, 2 of 3 votes; 2 are needed", "pve3  OFFLINE", "OSD_DOWN          2 osds down", "Node loss  the cluster does NOT survive the loss of pve1 or pve2\n",
			"pve1, pve2  quorum would be lost: 1 of 3 votes would remain, and 2 are needed\n", "pve1, pve2  the Ceph monitors would lose quorum",
			"pve1        Ceph cannot lose the OSDs of pve1 (0, 1): placement groups would go offline\n",
		}, []string{"does not answer"}},
		{"quorum is lost", lost(2, 3), []string{
			"! no node that answers has quorum", "! pve2 does not answer, neither its API nor SSH, and 2 guests there may be off: vm:101 (web), vm:200 (build)", "Quorum     NO", "pve1  no quorum, reaches pve1, running guests: 2",
			"pve2  no answer:", "! Ceph does not answer",
		}, []string{"pve2  online", "master"}},
		{"a node has been off for so long that the API has no names", func(t *testing.T, l *lab) {
			lost(2)(t, l)
			l.Fake.Advance(10 * time.Minute)
		}, []string{"    ! 1 guest without HA is off: vm:200 (build); nothing starts it before pve2 is back"}, nil},
		{"a storage is full", func(t *testing.T, l *lab) {
			if err := l.Fake.AddStorage("thin", "lvmthin", 100<<30, 100<<30); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(10 * time.Minute)
		}, []string{"is full: 100 % of 100.0 GiB are used"}, nil},
		{"it cannot be read why a guest is off", func(_ *testing.T, l *lab) {
			l.Fake.KillGuest(200)
			l.Fake.Advance(20 * time.Minute)
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/*/qemu/*/config", Status: 500, Reason: "broken"})
		}, []string{"? unknown: why guests are off: vm:200 (build): "}, nil},
		{"the start after a shutdown waits", func(t *testing.T, l *lab) {
			l.Fake.SetConfig(200, "onboot", "1")
			l.Fake.AddTask(2, "qmstart", "200", "root@pam", "OK", 2*time.Hour, time.Second)
			l.Fake.KillGuest(200)
			l.Fake.Advance(20 * time.Minute)
			writeOn(t, l, 1, "/etc/pve/priv/quorate-shutdown.json", `{"began":"2026-01-01T00:00:40Z"}`)
		}, []string{"! `quorate shutdown` stops the cluster, or the start after it is not complete"}, []string{"no task has stopped it"}},
		{"the exporter of another node reports a halted VM", func(t *testing.T, l *lab) {
			install := []nodes.Command{
				nodes.WriteFile("/usr/local/bin/quorate", "0755", []byte("program")),
				nodes.WriteFile("/etc/systemd/system/quorate.service", "0644", []byte("ExecStart=/usr/local/bin/quorate serve\n")),
			}
			for _, c := range append(install, nodes.StartService("quorate")...) {
				if _, err := l.Cluster.Nodes.Shell("pve2").Run(t.Context(), c); err != nil {
					t.Fatal(err)
				}
			}
			l.Fake.ServeLocal(2, func(string) (string, error) { return `qemu_vm_halted{vmid="200",status="io-error"} 1` + "\n", nil })
		}, []string{"! QEMU has stopped vm:200 (build) with the status io-error"}, nil},
		{"the pager of another node has a silenced alert", func(t *testing.T, l *lab) {
			writeOn(t, l, 2, pager.AlertmanagerUnitFile, "")
			writeOn(t, l, 3, pager.AlertmanagerUnitFile, "")
			l.Fake.ServeLocal(3, func(url string) (string, error) {
				if strings.Contains(url, "/api/v1/query") {
					return `{"status":"success","data":{"resultType":"vector","result":[]}}`, nil
				}
				return `[{"labels":{"alertname":"CorosyncLinkFlapping","severity":"warning","node":"pve2"},"startsAt":"2026-01-01T00:00:10Z",
					"annotations":{"summary":"Link 1 of pve2 flaps"},"status":{"silencedBy":["1"]}}]`, nil
			})
		}, []string{
			"! Link 1 of pve2 flaps (seen for 30s since 00:00:10, alert CorosyncLinkFlapping is silenced)\n",
			" see `quorate runbook CorosyncLinkFlapping`\n", "Alerts     1 firing, 1 of them silenced, read from pve3",
		}, []string{"unknown"}},
		{"the only pager does not answer", func(t *testing.T, l *lab) {
			writeOn(t, l, 2, pager.AlertmanagerUnitFile, "")
		}, []string{"? unknown: the alerts of the pager: pve2: its Prometheus does not answer: curl: (7) Failed to connect\n"}, nil},
		{"the API of a node hangs", func(t *testing.T, l *lab) {
			if err := l.Fake.SetServicesDown(2, true); err != nil {
				t.Fatal(err)
			}
		}, []string{"! the API of pve2 does not answer, but SSH does", "pve2  online"}, nil},
		{"no API answers at all", func(t *testing.T, l *lab) {
			for i := range 3 {
				if err := l.Fake.SetServicesDown(i+1, true); err != nil {
					t.Fatal(err)
				}
			}
		}, []string{"! no API answers on a node with quorum", "pve3  quorum (over SSH; its API does not answer)", "Quorum     unknown"}, []string{"Nodes      3"}},
		{"an isolated node", func(t *testing.T, l *lab) {
			if err := l.Fake.SetMembership(3, []int{3}, false); err != nil {
				t.Fatal(err)
			}
		}, []string{"! pve3 still runs, but has no quorum and reaches only pve3"}, nil},
		{"a service fails", func(t *testing.T, l *lab) {
			l.Fake.FailStart("vm:101", true)
			l.Fake.KillGuest(101)
			l.Fake.Advance(5 * time.Minute)
		}, []string{"! HA guest vm:101 (web) is in state error on ", "vm:101 (web)  should be started, but its HA state is error on", "failed ", "qmstart vm:101 (web) on"}, nil},
		{"a guest crashed", func(_ *testing.T, l *lab) {
			l.Fake.SetConfig(200, "onboot", "1")
			l.Fake.AddTask(2, "qmstart", "200", "root@pam", "OK", 30*time.Minute, time.Second)
			l.Fake.KillGuest(200)
			l.Fake.Advance(20 * time.Minute)
		}, []string{"! vm:200 (build) does not run, although no task has stopped it"}, nil},
		{"a guest crashed, and has the lock of a task that has died", func(_ *testing.T, l *lab) {
			l.Fake.SetConfig(200, "onboot", "1")
			l.Fake.AddTask(2, "qmstart", "200", "root@pam", "OK", 30*time.Minute, time.Second)
			l.Fake.KillGuest(200)
			l.Fake.SetLock(200, "snapshot")
			l.Fake.Advance(20 * time.Minute)
		}, []string{`! vm:200 (build) does not run, although no task has stopped it; it has the lock "snapshot", although no task runs`}, nil},
		{"SSH fails to a node that may have the pager", func(_ *testing.T, l *lab) {
			l.Fake.Inject(pvesim.Rule{Command: pager.AlertmanagerUnitFile, Node: 2, CloseBefore: true})
		}, []string{"? unknown: the alerts of the pager: pve2 may have one, and SSH to it fails"}, nil},
		{"the unit of the pager cannot be read", func(_ *testing.T, l *lab) {
			l.Fake.Inject(pvesim.Rule{Command: pager.AlertmanagerUnitFile, Node: 2, Status: 1, Reason: "Input/output error"})
		}, []string{"? unknown: the alerts of the pager: pve2 may have one, and its unit cannot be read"}, nil},
		{"a guest crashed after a backup in mode stop", func(t *testing.T, l *lab) {
			l.Fake.SetConfig(200, "onboot", "1")
			l.Fake.AddTask(2, "qmstart", "200", "root@pam", "OK", 2*time.Hour, time.Second)
			backup := l.Fake.AddTask(2, "vzdump", "", "root@pam", "", time.Hour, 0)
			l.Fake.AddTask(2, "qmshutdown", "200", "root@pam", "OK", time.Hour-time.Minute, time.Second)
			if err := l.Fake.LogTask(backup, "INFO: Starting Backup of VM 200 (qemu)", "INFO: status = running", "INFO: backup mode: stop"); err != nil {
				t.Fatal(err)
			}
			l.Fake.KillGuest(200)
			l.Fake.Advance(20 * time.Minute)
		}, []string{"! vm:200 (build) does not run, although no task has stopped it"}, nil},
		{"a guest was stopped, another does not start at boot", func(_ *testing.T, l *lab) {
			l.Fake.SetConfig(200, "onboot", "1")
			l.Fake.AddTask(2, "qmstart", "200", "root@pam", "OK", 2*time.Hour, time.Second)
			l.Fake.AddTask(2, "qmshutdown", "200", "root@pam", "OK", time.Hour, time.Second)
			l.Fake.KillGuest(200)
			l.Fake.Advance(20 * time.Minute)
		}, []string{"healthy"}, nil},
		{"a node in maintenance, a flag, a lock", func(t *testing.T, l *lab) {
			l.Fake.SetMaintenance(1, true)
			l.Fake.SetLock(200, "backup")
			flag("noout")(t, l)
			l.Fake.Advance(2 * time.Minute)
		}, []string{"! pve1 is in maintenance mode", "! Ceph reports OSDMAP_FLAGS: noout flag(s) set", "flags             noout", "locked guests  vm:200 (build): backup", "Node loss  the cluster survives the loss of any one node"}, nil},
		{"HA is disarmed", func(t *testing.T, l *lab) {
			if err := l.Cluster.Nodes.API("pve1").Do(context.Background(), "POST", "/cluster/ha/status/disarm-ha", map[string]any{"resource-mode": "freeze"}, nil); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(2 * time.Minute)
		}, []string{"! HA is disarmed"}, nil},
		{"ceph osd ok-to-stop fails", func(t *testing.T, l *lab) {
			l.Fake.Inject(pvesim.Rule{Command: "ok-to-stop", Status: 1, Reason: "no keyring"})
		}, []string{"? unknown: whether the cluster survives the loss of pve1", "no keyring", "Node loss  unknown"}, nil},
		{"HA cannot be read", func(t *testing.T, l *lab) {
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/ha/status/current", Status: 500, Reason: "broken"})
		}, []string{"? unknown: the HA manager: ", "pve1  online", "HEALTH_OK", "HA         unknown", "Node loss  unknown"}, []string{"master", "without HA"}},
		{"a corosync link is down", func(t *testing.T, l *lab) {
			l.Fake.AddLink(1, "10.0.100.1")
			cut := nodes.CutCorosync(1)
			if exit, _, stderr := l.Fake.RunCommand(3, cut.String(), string(cut.Stdin)); exit != 0 {
				t.Fatal(stderr)
			}
		}, []string{"  ! corosync link 1 to pve3 is down\n", "pve3  not reached on corosync link 1", "pve3  online"}, []string{"corosync link 0"}},
		{"corosync links cannot be read", func(_ *testing.T, l *lab) {
			l.Fake.Inject(pvesim.Rule{Command: "corosync-cfgtool", Status: 1, Reason: "no login"})
		}, []string{"healthy", "not read  corosync links: "}, nil},
		{"a task runs, another has failed", func(t *testing.T, l *lab) {
			l.Fake.AddTask(2, "qmigrate", "101", "root@pam", "migration problems", 30*time.Hour, time.Minute)
			l.Fake.AddTask(2, "vzdump", "101", "root@pam", "job errors", 25*time.Hour, 23*time.Hour)
			l.Fake.AddTask(1, "vzdump", "100", "root@pam", "", 3*time.Minute, 0)
		}, []string{"healthy", "1 running, 1 failed in the last 24 hours", "running for 3m 0s  vzdump vm:100 (dns) on pve1", "failed 2h 0m ago   vzdump vm:101 (web) on pve2: job errors"}, []string{"migration problems"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, pvesim.V92)
			tt.do(t, l)
			before := len(l.Writes())
			r, text := statusOf(t, l)
			if well := slices.Contains(tt.want, "healthy"); r.OK() != well {
				t.Errorf("OK says %v", r.OK())
			}
			for _, w := range tt.want {
				if !strings.Contains(text, w) {
					t.Errorf("%q is missing", w)
				}
			}
			for _, w := range tt.not {
				if strings.Contains(text, w) {
					t.Errorf("says %q", w)
				}
			}
			if after := l.Writes(); len(after) > before {
				t.Errorf("wrote %q", after[before:])
			}
			if t.Failed() {
				t.Log(text)
			}
		})
	}
}

func TestStatusFails(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.Cluster.Name = "other"
	if _, err := Read(t.Context(), l.Cluster); err == nil || !strings.Contains(err.Error(), `no node of cluster "other" found: pve1 belongs to cluster "lab1"`) {
		t.Errorf("got %v", err)
	}
	l.Cluster.Name = "lab1"
	for i := range 3 {
		if err := l.Fake.SetNodeDown(i+1, true); err != nil {
			t.Fatal(err)
		}
	}
	_, err := Read(t.Context(), l.Cluster)
	if code := operation.ExitCode(err, nodes.Unreachable); code != 3 {
		t.Errorf("exit code %d with %v", code, err)
	}
}

func TestParseQuorate(t *testing.T) {
	for _, tt := range []struct {
		name, text, want string
	}{
		{"yes", "Quorum information\n------------------\nNodes:            3\nQuorate:          Yes\n\nVotequorum information\nFlags:            Quorate\n", "yes"},
		{"no", "Quorate:          No\nFlags:            \n", "no"},
		{"nothing", "Cannot initialize QUORUM service\n", "unknown"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := "unknown"
			if q, known := votequorum.ParseQuorate(tt.text); known {
				got = map[bool]string{true: "yes", false: "no"}[q]
			}
			if got != tt.want {
				t.Errorf("got %s", got)
			}
		})
	}
}

// A shifted clock differs from that of the cluster.
type shifted struct {
	wait.Clock
	by time.Duration
}

func (s shifted) Now() time.Time { return s.Clock.Now().Add(s.by) }

func TestHAStateWithADifferentClock(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		for _, by := range []time.Duration{-time.Hour, time.Hour} {
			l := newLab(t, v)
			l.Cluster.Clock = shifted{l.Cluster.Clock, by}
			if got := l.State().HA.Arming; got != "armed" {
				t.Errorf("%s, a clock off by %s: HA is %s", v, by, got)
			}
		}
	}
}

// root@pam has a second factor. The API then refuses the password alone, but accepts a ticket that root creates over SSH.
func TestStatusWithASecondFactor(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.Fake.RequireSecondFactor("root@pam")
	l.Restart() // the connections before have a ticket
	if r, err := Read(t.Context(), l.Cluster); err != nil || !r.OK() {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestNodesThatDoNotAnswerAreNotAskedAgain(t *testing.T) {
	s := cluster.State{
		Nodes:   []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}, {Name: "pve3", Online: true}, {Name: "pve4"}},
		Answers: []cluster.Answer{{Node: "pve1", API: true}, {Node: "pve2", SSH: true}, {Node: "pve3"}},
	}
	if asked := s.Answering(); !slices.Equal(asked, []string{"pve1", "pve2"}) {
		t.Errorf("asked %v", asked)
	}
}

func FuzzParseQuorate(f *testing.F) {
	f.Add("Quorate:          Yes\n")
	f.Fuzz(func(t *testing.T, text string) {
		if _, known := votequorum.ParseQuorate(text); known && !strings.Contains(text, "Quorate:") {
			t.Error("quorate out of nothing")
		}
	})
}

func TestStatusWithoutAPagerHasAFailedBackupInItsFirstLine(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.Fake.AddTask(2, "vzdump", "", "root@pam", "job errors", time.Hour, time.Minute)
	if r, text := statusOf(t, l); !r.OK() || !strings.Contains(text, ": healthy, but a backup failed in the last 24 hours (") {
		t.Errorf("OK is %t:\n%s", r.OK(), text)
	}
}
