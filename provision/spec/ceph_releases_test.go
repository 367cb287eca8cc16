package spec

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

func TestImportWritesOnlyAReleaseThatTheMonitorsReport(t *testing.T) {
	monitors := func(versions ...pve.Text) nodes.Known[[]pve.CephDaemon] {
		var all []pve.CephDaemon
		for _, v := range versions {
			all = append(all, pve.CephDaemon{Version: v})
		}
		return nodes.Is(all)
	}
	for _, tt := range []struct {
		name          string
		monitors      nodes.Known[[]pve.CephDaemon]
		release, note string
	}{
		{"one is down", monitors("18.2.7", "", "18.2.4"), "reef", ""},
		{"the newest", monitors("21.2.0"), "umbrella", ""},
		{"a later one", nodes.Is([]pve.CephDaemon{{Version: "22.2.0", LongVersion: "ceph version 22.2.0 (0a1b) vampire (stable)"}}), "vampire", ""},
		{"during an upgrade", monitors("18.2.7", "19.2.3"), "", "the monitors run reef and squid"},
		{"unreadable", nodes.Unknown[[]pve.CephDaemon](errors.New("got timeout")), "", "the daemons of Ceph could not be read: got timeout"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			conf := nodes.Is(map[string]string{"fsid": "1"})
			c := FromInventory(nodes.Inventory{Ceph: nodes.CephFound{Global: conf, Mons: tt.monitors}})
			if notes := strings.Join(c.notes, "\n"); c.Spec.Ceph.Release != tt.release || !strings.Contains(notes, tt.note) {
				t.Errorf("release %q, notes %q; want %q and %q", c.Spec.Ceph.Release, notes, tt.release, tt.note)
			}
		})
	}
}

func TestTheDefaultReleaseIsThatOfProxmoxVE(t *testing.T) {
	if eight, nine := DefaultCeph(8).Name, DefaultCeph(9).Name; eight != "squid" || nine != "tentacle" {
		t.Errorf("got %s for Proxmox VE 8, and %s for 9", eight, nine)
	}
}
