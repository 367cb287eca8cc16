package drill

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// newPairLab returns two nodes with two links and a quorum device.
func newPairLab(t *testing.T) *guestLab {
	t.Helper()
	w := &guestLab{operatelab.NewWithoutCeph(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = o.Machines[:2] })}
	w.Fake.AddLink(1, "10.0.100.1")
	for _, node := range w.Cluster.Names {
		if err := w.Cluster.Run(t.Context(), node, nodes.InstallPackages("corosync-qdevice")); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Cluster.Run(t.Context(), "pve1", nodes.Change("pvecm", "qdevice", "setup", "10.0.10.5")); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(time.Minute)
	return w
}

func TestOtherNodeOfTwoKeepsQuorumInEachDrill(t *testing.T) {
	testkit.Slow(t)
	for _, way := range []string{WayIsolate, WayDisconnect} {
		for down, other := range map[string]string{"pve1": "pve2", "pve2": "pve1"} {
			t.Run(fmt.Sprint(way, " ", down), func(t *testing.T) {
				w := newPairLab(t)
				quorate := false
				w.OnEvent("(offline)", func() {
					m, err := nodes.MembersAt(t.Context(), w.Cluster.Nodes, other)
					quorate = err == nil && m.Quorate
				})
				r, err := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: down, Way: way, Any: true})
				if err != nil || !quorate {
					t.Fatalf("%s has quorum: %t; %v", other, quorate, err)
				}
				if !r.OK() {
					t.Error(r.Text())
				}
			})
		}
	}
}

func TestDrillIsRefusedIfTheOtherNodeDoesNotReachTheQuorumDevice(t *testing.T) {
	for _, way := range []string{WayHard, WayPowerOff, WayIsolate, WayManual, WayShutdown, WayDisconnect} {
		w := newPairLab(t)
		w.Fake.CutQDevice(2)
		before := len(w.Writes())
		_, err := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: "pve1", Way: way, Any: true})
		const want = "quorum would be lost: 1 of 3 votes would remain, and 2 are needed; the quorum device does not vote for pve2"
		if err == nil || !strings.Contains(err.Error(), want) || len(w.Writes()) > before {
			t.Errorf("%s: %v, and the changes %q", way, err, w.Writes()[before:])
		}
	}
}

func TestIsolationIsRefusedWithAQuorumDeviceOnAnotherPort(t *testing.T) {
	w := newPairLab(t)
	w.Fake.Inject(pvesim.Rule{Path: "/cluster/config/qdevice", Status: 200, Body: `{"data":{"QNetd host":"10.0.10.5:15403","State":"Connected"}}`})
	if device, err := pve.ReadQDevice(t.Context(), w.Cluster.Nodes.API("pve1")); err != nil || device["QNetd host"] != "10.0.10.5:15403" {
		t.Fatal(device, err)
	}
	before := len(w.Writes())
	_, err := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: "pve1", Way: WayIsolate, Any: true})
	if err == nil || !strings.Contains(err.Error(), "10.0.10.5:15403 does not use port 5403") || len(w.Writes()) > before {
		t.Errorf("%v, and the changes %q", err, w.Writes()[before:])
	}
}
