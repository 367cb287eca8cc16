package collector

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
)

// A silentCluster has three nodes with the storages local, nas and rbd. The VM 10N runs on pveN. Only vm:101 has its disk on nas. The
// exporter runs on pve1.
type silentCluster struct {
	PVEAPI
	t        *testing.T
	exporter *testExporter
	nasType  string
	services LocalServices // may be nil
	second   secondStorage // none if its type is ""

	boot, now time.Time
	offline   map[string]bool
	// The times at which pvestatd has last sent the node and its guests, and the storages. They are absent while it works.
	nodeSentAt, storagesSentAt map[string]time.Time

	state cluster.State
	facts MetricSet
}

// A secondStorage is a further shared storage, with the name second.
type secondStorage struct {
	kind, server string
	nodes        []string
	hasGuest     bool // vm:102 has a disk there
}

var silentClusterNodes = []string{"pve1", "pve2", "pve3"}

func newSilentCluster(t *testing.T) *silentCluster {
	c := &silentCluster{t: t, nasType: "nfs", now: time.Now(), offline: map[string]bool{}}
	c.boot = c.now.Add(-time.Hour)
	c.nodeSentAt = map[string]time.Time{}
	c.storagesSentAt = map[string]time.Time{}
	c.startExporter()
	c.wait(time.Minute)
	return c
}

func (c *silentCluster) startExporter() {
	now := func() time.Time { return c.now }
	tracker, _ := faults.New(nil, c.now) // only a saved memory can be wrong
	config := "nfs: nas\n\tserver 10.0.0.8\n\nrbd: rbd\n"
	if c.second.kind != "" {
		config += fmt.Sprintf("\n%s: second\n\tserver %s\n", c.second.kind, c.second.server)
	}
	diskOf102 := "rbd:b"
	if c.second.hasGuest {
		diskOf102 = "second:b"
	}
	failover := &pve.Failover{FailoverConfig: pve.ParseFailoverConfig(map[string]string{"storage.cfg": config},
		map[pve.GuestID]pve.GuestNeeds{
			pve.IDOfVM(101): pve.NeedsOf("qemu", "pve1", pve.Settings{"scsi0": "nas:a"}),
			pve.IDOfVM(102): pve.NeedsOf("qemu", "pve2", pve.Settings{"scsi0": diskOf102}),
			pve.IDOfVM(103): pve.NeedsOf("qemu", "pve3", pve.Settings{"scsi0": "rbd:c"}),
		})}

	sources := Sources{
		Node:     "pve1",
		Faults:   tracker,
		Services: c.services,
		PVE:      &PVESource{API: c, Silences: faults.NewSilences(now)},
		Failover: func(context.Context) (*pve.Failover, error) { return failover, nil },
	}
	c.exporter = newTestExporter(c.t, Options{Now: now}, sources, PVESpec(), ForecastSpec(), FaultsSpec())
}

func (c *silentCluster) ClusterStatus(context.Context) (pve.Members, error) {
	members := pve.Members{Name: "lab", Node: "pve1", Quorate: true}
	for _, name := range silentClusterNodes {
		members.Nodes = append(members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: !c.offline[name], Known: true}})
	}
	return members, nil
}

// Resources repeats each report for five minutes, as pmxcfs does.
func (c *silentCluster) Resources(context.Context) (all []pve.Resource, _ error) {
	lastOf := func(times map[string]time.Time, node string) (sentAt time.Time, isKept bool) {
		sentAt, isOld := times[node]
		if !isOld {
			sentAt = c.now
		}
		return sentAt, c.now.Sub(sentAt) <= 5*time.Minute
	}

	for i, name := range silentClusterNodes {
		id := pve.IDOfVM(101 + i)
		node := pve.Resource{ID: "node/" + name, Type: "node", Node: name, Status: "unknown"}
		guest := pve.Resource{ID: id.Label(), Type: id.Kind, VMID: pve.Int{V: int64(id.VMID), Known: true}, Node: name, Status: "unknown"}
		if sentAt, isKept := lastOf(c.nodeSentAt, name); isKept {
			node.Status = "online"
			node.Uptime = pve.Int{V: int64(sentAt.Sub(c.boot).Seconds()), Known: true}
			guest.Status = "running"
			guest.Name = "web"
			guest.Uptime = node.Uptime
			guest.CPU = pve.Float{V: 0.09, Known: true}
		}
		all = append(all, node, guest)

		kinds := map[string]string{"local": "dir", "nas": c.nasType, "rbd": "rbd"}
		if slices.Contains(c.second.nodes, name) {
			kinds["second"] = c.second.kind
		}
		for storage, kind := range kinds {
			row := pve.Resource{ID: "storage/" + name + "/" + storage, Type: "storage", Node: name, Status: "unknown"}
			row.Storage = pve.Text(storage)
			row.PluginType = kind
			row.Content = "images"
			row.Shared = pve.Bool{V: storage != "local", Known: true}
			if _, isKept := lastOf(c.storagesSentAt, name); isKept {
				row.Status = "available"
			}
			all = append(all, row)
		}
	}
	return all, nil
}

// hang lets pvestatd send the node and its guests once more, and then wait for a storage.
func (c *silentCluster) hang(nodes ...string) {
	for _, name := range nodes {
		c.nodeSentAt[name] = c.now
		if _, hangs := c.storagesSentAt[name]; !hangs {
			c.storagesSentAt[name] = c.now.Add(-20 * time.Second)
		}
	}
}

func (c *silentCluster) resume(nodes ...string) {
	for _, name := range nodes {
		delete(c.nodeSentAt, name)
		delete(c.storagesSentAt, name)
	}
}

// wait scrapes every 15 s. No scrape may call a storage lost, because each one that does not hang works.
func (c *silentCluster) wait(d time.Duration) {
	c.t.Helper()
	for end := c.now.Add(d); c.now.Before(end); {
		c.now = c.now.Add(15 * time.Second)
		c.state, c.facts = c.exporter.Scrape(c.t.Context(), Filter{}).State(c.now)
		for s, lost := range c.facts.Each(storageUnavailable.Name) {
			if lost == 1 {
				c.t.Errorf("storage %s counts as lost on %s", s.Label("storage"), s.Label("node"))
			}
		}
	}
}

// want checks the series that blame a storage or name its guests.
func (c *silentCluster) want(series ...string) {
	c.t.Helper()
	var got []string
	for s := range c.facts.Each(storageHangs.Name) {
		got = append(got, s.Label("storage")+" on "+s.Label("node"))
	}
	for s := range c.facts.Each(guestAffected.Name) {
		got = append(got, s.Label("id")+" "+s.Label("name")+" "+s.Label("effect"))
	}

	if !slices.Equal(got, series) {
		c.t.Errorf("the exporter reports %q, want %q", got, series)
	}
}

func (c *silentCluster) wantHang() {
	c.t.Helper()
	c.want("nas on pve1", "qemu/101 web storage")
}

func TestOldValuesOfASilentNodeAreOmitted(t *testing.T) {
	c := newSilentCluster(t)
	has := func() string {
		var names []string
		for _, s := range [][2]string{
			{"pve_up", "node/pve1"}, {"pve_up", "qemu/101"}, {"pve_up", "storage/pve1/nas"}, {"pve_up", "qemu/102"},
			{"pve_uptime_seconds", "node/pve1"}, {"pve_cpu_usage_ratio", "qemu/101"},
		} {
			if _, exists := c.facts.By(s[0], "id")[s[1]]; exists {
				names = append(names, s[0]+" "+s[1])
			}
		}
		return fmt.Sprint(strings.Join(names, ", "), "; unknown: ", c.facts.By(nodeStatusUnknown.Name, "node")["pve1"])
	}
	const whole = "pve_up node/pve1, pve_up qemu/101, pve_up storage/pve1/nas, pve_up qemu/102, pve_uptime_seconds node/pve1, " +
		"pve_cpu_usage_ratio qemu/101; unknown: 0"

	c.hang("pve1")
	for _, step := range []struct {
		wait time.Duration
		want string
	}{
		{30 * time.Second, whole},
		{15 * time.Second, "pve_up node/pve1, pve_up qemu/102; unknown: 0"},
		{255 * time.Second, "pve_up node/pve1, pve_up qemu/102; unknown: 0"},
		{15 * time.Second, "pve_up node/pve1, pve_up qemu/102; unknown: 1"},
	} {
		c.wait(step.wait)
		if got := has(); got != step.want {
			t.Errorf("%s after the last report:\n got %s\nwant %s", c.now.Sub(c.nodeSentAt["pve1"]), got, step.want)
		}
		c.want()
	}

	c.resume("pve1")
	c.wait(15 * time.Second)
	if got := has(); got != whole {
		t.Errorf("after the next report:\n got %s\nwant %s", got, whole)
	}
}

func TestNodesThatGoSilentTogetherBlameTheirSharedStorage(t *testing.T) {
	c := newSilentCluster(t)
	c.hang(silentClusterNodes...)
	c.wait(30 * time.Second)
	c.want()

	for range 40 { // Proxmox VE drops the values after half of this time
		c.wait(15 * time.Second)
		c.wantHang()
	}

	const want = "storage nas probably hangs on pve1: pvestatd has stopped reporting, and 1 running guest has disks there: vm:101"
	isHang := func(p cluster.Problem) bool {
		return p.Severity == cluster.Critical && strings.HasPrefix(p.Sentence(), want)
	}
	if problems := verdict.Problems(c.state); !slices.ContainsFunc(problems, isHang) {
		t.Errorf("the problems lack %q: %v", want, problems)
	}

	c.resume(silentClusterNodes...)
	c.wait(15 * time.Second)
	c.want()
}

// Each backup server that is off costs pvestatd 7 s in each round, and each NFS server 10 s.
func TestSlowRoundsAreNoSilence(t *testing.T) {
	for _, round := range []time.Duration{time.Minute, 90 * time.Second, 150 * time.Second} {
		t.Run(round.String(), func(t *testing.T) {
			c := newSilentCluster(t)
			for rounds := range 6 {
				c.resume(silentClusterNodes...)
				c.hang(silentClusterNodes...)
				for range round / (15 * time.Second) {
					c.wait(15 * time.Second)
					if n, isSilent := c.state.SilentNode(); isSilent && rounds > 2 {
						t.Fatalf("%s is silent in round %d", n.Name, rounds)
					}
				}
			}

			c.wait(time.Minute)
			c.wantHang()
		})
	}
}

func TestWhichSilenceBlamesAStorage(t *testing.T) {
	for _, tt := range []struct {
		name    string
		play    func(c *silentCluster)
		isBlame bool
	}{
		{"two nodes, a minute apart", func(c *silentCluster) {
			c.hang("pve2")
			c.wait(time.Minute)
			c.hang("pve1")
		}, true},
		{"two nodes, ten minutes apart", func(c *silentCluster) {
			c.hang("pve2")
			c.wait(10 * time.Minute)
			c.hang("pve1")
		}, false},
		{"two nodes, long after the one with the guest", func(c *silentCluster) {
			c.hang("pve1")
			c.wait(10 * time.Minute)
			c.hang("pve2", "pve3")
		}, true},
		{"two nodes, while the one with the guest reports", func(c *silentCluster) { c.hang("pve2", "pve3") }, false},
		{"one node, while another is off", func(c *silentCluster) {
			c.hang("pve1", "pve2")
			c.offline["pve2"] = true
		}, false},
		{"one node, and for a while another one", func(c *silentCluster) {
			c.hang("pve1", "pve2")
			c.wait(2 * time.Minute)
			c.resume("pve2")
		}, false},
		{"two nodes, of which one is reset after the alert", func(c *silentCluster) {
			c.hang("pve1", "pve2")
			c.wait(5 * time.Minute)
			c.offline["pve2"] = true
		}, true},
		{"all nodes, whose pvestatd is restarted and hangs again", func(c *silentCluster) {
			c.hang(silentClusterNodes...)
			c.wait(10 * time.Minute)
			c.hang(silentClusterNodes...)
			c.wait(15 * time.Second)
			c.wantHang()
		}, true},
		{"all nodes, whose pvestatd is restarted early and hangs again", func(c *silentCluster) {
			c.hang(silentClusterNodes...)
			c.wait(150 * time.Second)
			c.hang(silentClusterNodes...)
		}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newSilentCluster(t)
			tt.play(c)
			c.wait(time.Minute)

			if tt.isBlame {
				c.wantHang()
			} else {
				c.want()
			}
		})
	}
}

func TestWhichTypesOfSharedStorageAreBlamed(t *testing.T) {
	for kind, isBlamed := range map[string]bool{
		"nfs": true, "cifs": true, "glusterfs": true, "dir": true, "btrfs": true, "lvm": true, "iscsi": true, "drbd": true, "other-vendor": true,
		"rbd": false, "zfs": false, "iscsidirect": false, "pbs": false,
	} {
		t.Run(kind, func(t *testing.T) {
			c := newSilentCluster(t)
			c.nasType = kind
			c.hang(silentClusterNodes...)
			c.wait(time.Minute)

			if isBlamed {
				c.wantHang()
			} else {
				c.want()
			}
		})
	}
}

func TestASilenceThatAStorageWithoutGuestsExplainsIsOnlyAWarning(t *testing.T) {
	const otherServer = "10.0.0.9"
	all := silentClusterNodes
	for _, tt := range []struct {
		name       string
		second     secondStorage
		silent     []string
		isCritical bool
	}{
		{"a NAS for backups", secondStorage{"nfs", otherServer, all, false}, all, false},
		{"a Windows share", secondStorage{"cifs", otherServer, all, false}, all, false},
		{"a NAS of the silent nodes", secondStorage{"nfs", otherServer, all[:2], false}, all[:2], false},
		{"both work on another node", secondStorage{"nfs", otherServer, all, false}, all[:2], false},
		{"a NAS that a silent node lacks", secondStorage{"nfs", otherServer, all[:2], false}, all, true},
		{"a NAS with a guest of another node", secondStorage{"nfs", otherServer, all, true}, all, true},
		{"another share of the same NAS", secondStorage{"cifs", "10.0.0.8", all, false}, all, true},
		{"a backup server, whose requests time out", secondStorage{"pbs", otherServer, all, false}, all, true},
		{"an iSCSI target below LVM", secondStorage{"iscsi", otherServer, all, false}, all, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newSilentCluster(t)
			c.second = tt.second
			c.startExporter()
			c.wait(time.Minute)
			c.hang(tt.silent...)
			c.wait(time.Minute)

			for range 2 { // the second time, Proxmox VE has dropped the values
				if tt.isCritical {
					c.wantHang()
				} else {
					c.wantSuspicion()
				}
				c.wait(6 * time.Minute)
			}

			c.resume(tt.silent...)
			c.wait(15 * time.Second)
			c.want()
		})
	}
}

// wantSuspicion checks that only a warning names vm:101, also in a state that has its silent nodes from the metrics.
func (c *silentCluster) wantSuspicion() {
	c.t.Helper()
	c.want("qemu/101 web storage_suspected")

	state := c.state
	state.Nodes = slices.Clone(state.Nodes)
	state.Nodes[0].WaitsForStorage = false
	c.facts.AddSilentNodes(&state)

	const want = "it probably waits for storage nas or second, and 1 running guest has disks on nas: vm:101"
	isNamed := false
	for _, p := range verdict.Problems(state) {
		if p.Severity == cluster.Critical {
			c.t.Errorf("a problem is critical: %s", p.Sentence())
		}
		isNamed = isNamed || p.Code == cluster.NodeStatusUnknown && strings.Contains(p.Sentence(), want)
	}
	if !isNamed {
		c.t.Errorf("the problems lack %q: %v", want, verdict.Problems(state))
	}
}

// unitStates is an API that answers each request with one active-state of systemd.
type unitStates string

func (state unitStates) Do(ctx context.Context, _, path string, _ pve.Params, out any) error {
	return state.GetOnce(ctx, path, out)
}

func (state unitStates) GetOnce(_ context.Context, _ string, out any) error {
	if out == nil { // the test whether pvedaemon answers
		return nil
	}
	return json.Unmarshal(fmt.Appendf(nil, `{"active-state": %q, "unit-state": "enabled"}`, state), out)
}

func TestOneSilentNodeBlamesItsStorageIfPvestatdRuns(t *testing.T) {
	for state, want := range map[unitStates][]string{"active": {"nas on pve1", "qemu/101 web storage"}, "failed": nil, "inactive": nil} {
		synctest.Test(t, func(t *testing.T) {
			c := newSilentCluster(t)
			local := nodefacts.NewLocal(state, "pve1", func() bool { return true }, func() time.Time { return c.now }, slog.New(slog.DiscardHandler))
			c.services = local
			c.startExporter()
			go local.Run(t.Context()) // it returns no error

			c.hang("pve1")
			for range 6 {
				synctest.Wait()
				c.wait(15 * time.Second)
			}
			c.want(want...)
		})
	}
}
