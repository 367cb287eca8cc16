package collector

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/netports"
)

func TestRepeatedFailuresAreCountedWithASeparateJobForCeph(t *testing.T) {
	now := time.Unix(1e9, 0)
	tracker, _ := faults.New(nil, now)
	recorded := cephHealthy(t) // of the node vm
	if recorded.Mon.OSDMap.OSDs[0].UpFrom == 0 {
		t.Fatal("up_from was not read")
	}
	port := netports.Port{Name: "eno2", Carrier: new(int64(1)), CarrierChanges: new(int64(1))}
	src := Sources{
		Faults: tracker,
		Ceph:   func(context.Context) (ceph.Snapshot, error) { return recorded, nil },
		Corosync: func(context.Context) (corosync.Snapshot, error) {
			return corosync.Snapshot{SelfID: 1, Members: []corosync.Member{{ID: 1, Name: "vm", Up: true}}}, nil
		},
		Network: func(context.Context) (NetworkState, error) {
			link := netports.Network{Name: "corosync1", Ports: []string{"eno2"}}
			return NetworkState{Node: "vm", Ports: netports.Snapshot{Networks: []netports.Network{link}, Ports: []netports.Port{port}}}, nil
		},
	}
	e := newTestExporter(t, Options{Now: func() time.Time { return now }}, src, CorosyncSpec(), CephSpec(), NetworkSpec(), FaultsSpec())
	var got map[string]float64
	for minute := range 60 {
		now = now.Add(time.Minute)
		recorded.Mon.Status.Quorum = []int{0, 1, 2}
		recorded.Mon.MgrMap.Active = "vm"
		if minute%8 == 3 {
			*port.CarrierChanges += 2
			recorded.Mon.OSDMap.OSDs[0].UpFrom += 2
			recorded.Mon.Status.Quorum = []int{0, 1}
			recorded.Mon.MgrMap.Active = ""
		}
		e.scrape(t, Filter{Collect: []string{"ceph"}})
		got = e.scrape(t, Filter{Exclude: []string{"ceph"}})
	}
	maps.DeleteFunc(got, func(name string, _ float64) bool { return !strings.Contains(name, "_failure_periods") })
	want := map[string]float64{
		"quorate_port_failure_periods{eno2,1,vm}":        4,
		"quorate_ceph_daemon_failure_periods{osd.0,vm}":  4,
		"quorate_ceph_daemon_failure_periods{mon.c,vm}":  4,
		"quorate_ceph_daemon_failure_periods{mgr.vm,vm}": 4,
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}
