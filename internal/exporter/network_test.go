package exporter

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/netports"
)

func TestThePeersOfCephAreKnownWithoutCephAndStayWhenNothingCanBeRead(t *testing.T) {
	conf, err := ceph.ParseNetworks([]byte("[global]\npublic network = 10.0.2.1/24, fd00::/64\ncluster_network = 10.0.3.1/24\n" +
		"[mon.pve1]\npublic_addr = 10.0.2.1\n[mon.pve2]\npublic_addr = 10.0.2.2\n"))
	if err != nil {
		t.Fatal(err)
	}
	var broken error
	w := &networkWatch{
		node: "pve1",
		readNodes: func(context.Context) ([]corosync.ConfNode, error) {
			return []corosync.ConfNode{{Name: "pve1", Rings: map[int]string{0: "10.0.0.1"}}, {Name: "pve2"}, {Name: "pve3"}, {Name: "pve4"}}, broken
		},
		readFiles: func(context.Context) (networkFiles, error) { return networkFiles{Ceph: conf}, broken },
	}
	own := []netports.Address{{Device: "eno2", Addr: netip.MustParseAddr("10.0.2.1")}, {Device: "eno3", Addr: netip.MustParseAddr("10.0.3.1")}}
	check := func(when, want string) {
		t.Helper()
		if w.updateRings(t.Context()) != broken || w.updateFiles(t.Context()) != broken {
			t.Errorf("%s: the error is not %v", when, broken)
		}
		if got := fmt.Sprint(w.paths(own)); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", when, got, want)
		}
	}
	check("before Ceph has answered", "[{ceph-public pve2 10.0.2.1 10.0.2.2:3300}]")

	osds := &ceph.OSDMap{Metadata: map[int]ceph.OSDMetadata{}}
	add := func(host string, up ceph.Flag, public, cluster string) {
		id := len(osds.OSDs)
		osds.OSDs = append(osds.OSDs, ceph.OSD{ID: id, Up: up, PublicAddr: public, ClusterAddr: cluster})
		osds.Metadata[id] = ceph.OSDMetadata{Hostname: host}
	}
	add("pve1", true, "10.0.2.1:6801/7", "10.0.3.1:6801/7")
	add("pve3", false, "10.0.2.99:6801/7", "10.0.3.99:6801/7") // a former address
	add("pve3.example.com", true, "10.0.2.3:6805/7", "10.0.3.3:6805/7")
	add("pve4", false, "10.9.9.4:6801/7", "(unrecognized address family 0)/0") // a former network
	add("elsewhere", true, "10.0.2.50:6801/7", "10.0.3.50:6801/7")
	w.noteHosts(ceph.Snapshot{HasMon: true, Mon: ceph.MonPart{OSDMap: osds, MonMap: &ceph.MonMap{}}}.Hosts())
	const fromMaps = "[{ceph-public pve3 10.0.2.1 10.0.2.3:6805} {ceph-cluster pve3 10.0.3.1 10.0.3.3:6805}]"
	check("with the maps", fromMaps)

	broken = os.ErrDeadlineExceeded
	w.noteHosts(ceph.Snapshot{}.Hosts())
	check("while nothing can be read", fromMaps)
}

func TestMigrationsUseTheirNetworkOrTheAddressOfTheNode(t *testing.T) {
	const members = `{"nodename":"pve1","nodelist":{"pve1":{"id":1,"ip":"10.0.0.1"},"pve2":{"id":2,"ip":"10.0.0.2"}}}`
	for config, want := range map[string]string{
		"keyboard: de\nmigration: secure,network=10.0.5.1/24\n": "[10.0.5.0/24]",
		"migration: type=insecure\n":                            "[10.0.0.1/32]",
	} {
		use, err := readMigrationNetwork(fstest.MapFS{".members": {Data: []byte(members)}, "datacenter.cfg": {Data: []byte(config)}})
		if got := fmt.Sprint(use.Prefixes); err != nil || got != want {
			t.Errorf("%q: %s (%v), want %s", config, got, err, want)
		}
	}
}
