package operation_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// lossCases are states of a cluster, and the reasons why a node must not go down.
var lossCases = []struct {
	name   string
	do     func(t *testing.T, l *operatelab.Lab)
	node   string
	accept []string
	want   []cluster.Code
	names  []string // what the texts must name: nodes, guests, numbers, commands
}{
	{name: "a healthy cluster", node: "pve1"},
	{name: "an unknown node", node: "pve9", want: []cluster.Code{operation.NoSuchNode}, names: []string{"pve9", "pve1, pve2, pve3"}},
	{name: "another node is offline", do: down(3), node: "pve1", want: []cluster.Code{
		cluster.NodeOffline, cluster.CephNotHealthy, cluster.PGsNotClean,
		cluster.QuorumWouldBeLost, cluster.MonitorQuorumWouldBeLost, cluster.PGsWouldGoOffline,
	}, names: []string{"pve3", "1 of 3 votes", "1 of 3 would", "MON_DOWN, OSD_DOWN, PG_DEGRADED", "128 of 128", "pve1 (0, 1)"}},
	{name: "the node is offline", do: down(3), node: "pve3", want: []cluster.Code{operation.NodeAlreadyOffline}, names: []string{"pve3"}},
	{name: "another node is in maintenance", do: func(t *testing.T, l *operatelab.Lab) {
		l.Fake.SetMaintenance(2, true)
		l.Fake.Advance(2 * time.Minute)
	}, node: "pve1", want: []cluster.Code{cluster.NodeInMaintenance}, names: []string{"quorate maintenance disable pve2"}},
	{name: "a flag is set", do: flag("noout"), node: "pve1", want: []cluster.Code{cluster.CephNotHealthy}, names: []string{"OSDMAP_FLAGS"}},
	{name: "a flag is set, and accepted", do: flag("noout"), node: "pve1", accept: []string{cluster.FlagsCheck}},
	{name: "a harmful flag is set, and accepted", do: flag("noup"), node: "pve1", accept: []string{cluster.FlagsCheck}, want: []cluster.Code{cluster.HarmfulOSDFlag}, names: []string{"ceph osd unset noup"}},
	{name: "an unknown health check", do: func(t *testing.T, l *operatelab.Lab) {
		if err := l.Fake.SetCephHealth("HEALTH_ERR", map[string]string{"NEW_CHECK": "something is wrong"}); err != nil {
			t.Fatal(err)
		}
	}, node: "pve1", want: []cluster.Code{cluster.CephNotHealthy}, names: []string{"HEALTH_ERR", "NEW_CHECK"}},
	{name: "no memory for an HA guest", do: func(t *testing.T, l *operatelab.Lab) {
		if err := l.Fake.AddVM(pvesim.Guest{VMID: 150, Node: 1, MemoryBytes: 60 << 30}); err != nil {
			t.Fatal(err)
		}
		if err := l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:150"}); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(time.Minute)
	}, node: "pve1", want: []cluster.Code{cluster.NotEnoughMemory}, names: []string{"vm:150 with 60.0 GiB"}},
	{name: "no memory for a guest without HA", do: func(t *testing.T, l *operatelab.Lab) {
		if err := l.Fake.AddVM(pvesim.Guest{VMID: 150, Node: 1, MemoryBytes: 60 << 30}); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(time.Minute)
	}, node: "pve1"},
	{name: "a pool with size 2 and min_size 2", do: func(t *testing.T, l *operatelab.Lab) {
		for _, kv := range []string{"size 2", "min_size 2"} {
			if exit, _, stderr := l.Fake.RunCommand(1, "ceph osd pool set vm-storage "+kv, ""); exit != 0 {
				t.Fatal(stderr)
			}
		}
		l.Fake.Advance(time.Minute)
	}, node: "pve2", want: []cluster.Code{cluster.PGsWouldGoOffline}, names: []string{"pve2 (2, 3)"}},
}

func down(node int) func(*testing.T, *operatelab.Lab) {
	return func(_ *testing.T, l *operatelab.Lab) { l.LoseNode(node) }
}

func flag(name string) func(*testing.T, *operatelab.Lab) {
	return func(_ *testing.T, l *operatelab.Lab) { l.SetOSDFlags(name) }
}

func TestLossReasons(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		for _, tt := range lossCases {
			t.Run(string(v)+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				l := operatelab.New(t, v)
				if tt.do != nil {
					tt.do(t, l)
				}
				before := len(l.Writes())
				got, err := l.Cluster.LossReasons(t.Context(), l.State(), tt.node, tt.accept...)
				if err != nil {
					t.Fatal(err)
				}
				text := got.String()
				for _, w := range tt.names {
					if !strings.Contains(text, w) {
						t.Errorf("%q is missing in\n%s", w, text)
					}
				}
				if !slices.Equal(got.Codes(), tt.want) {
					t.Errorf("got %v, want %v: %s", got.Codes(), tt.want, text)
				}
				if after := l.Writes(); len(after) > before {
					t.Errorf("wrote %q", after[before:])
				}
			})
		}
	}
}

func TestLossOfOneOfTwoNodes(t *testing.T) {
	for options, needed := range map[string][]string{
		"":                    {"pve1", "pve2"},
		"two_node: 1":         nil,
		"auto_tie_breaker: 1": {"pve1"},
		"auto_tie_breaker: 1\nauto_tie_breaker_node: 2": {"pve2"},
	} {
		l := operatelab.New(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, 2) })
		_, conf, _ := l.Fake.RunCommand(1, "cat /etc/pve/corosync.conf", "")
		l.Fake.SetCorosyncConf(strings.Replace(conf, "quorum {\n", "quorum {\n"+options+"\n", 1))
		for _, node := range []string{"pve1", "pve2"} {
			got, err := l.Cluster.LossReasons(t.Context(), l.State(), node)
			if lost := slices.Contains(got.Codes(), cluster.QuorumWouldBeLost); err != nil || lost != slices.Contains(needed, node) {
				t.Errorf("%s with %q: %q, %v", node, options, got, err)
			}
		}
	}
}

func TestLossIsUnknownIfCorosyncCannotBeRead(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Command: "pvecm status", Status: 1, Reason: "Cannot initialize CMAP service"})
	got, err := l.Cluster.LossReasons(t.Context(), l.State(), "pve2")
	if err != nil || !slices.Contains(got.Codes(), operation.LossUnknown) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestLossReasonsWithoutAnAnswerFromCeph(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	s := l.State()
	l.Fake.Inject(pvesim.Rule{Command: "ok-to-stop", Status: 1, Reason: "monclient(hunting): authenticate timed out after 300"})
	if _, err := l.Cluster.LossReasons(t.Context(), s, "pve1"); err == nil || !strings.Contains(err.Error(), "authenticate timed out") {
		t.Errorf("got %v", err)
	}
}

func TestLossIsUnknownIfCorosyncHangs(t *testing.T) {
	for _, tt := range lossCases {
		if tt.name != "a healthy cluster" && tt.name != "no memory for an HA guest" {
			continue
		}
		for _, tool := range []string{"pvecm status", "corosync-cmapctl"} {
			l := operatelab.New(t, pvesim.V93)
			if tt.do != nil {
				tt.do(t, l)
			}
			l.TimeOut(tool)
			got, err := l.Cluster.LossReasons(t.Context(), l.State(), tt.node, cluster.AcceptMemory)
			if err != nil || !slices.Equal(got.Codes(), []cluster.Code{operation.LossUnknown}) {
				t.Errorf("%s, %s: %q, %v", tt.name, tool, got, err)
			}
		}
	}
}

func TestVotesAreEstimatedWithoutSSH(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	l.TimeOut("")
	if v := l.State().Votes; !v.Estimated || v.Unsure != "" || v.Present != 3 {
		t.Errorf("%+v", v)
	}
}
