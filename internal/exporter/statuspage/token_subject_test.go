package statuspage_test

import (
	"html"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// text returns what the page at a path says below its menu.
func (s *site) text(path string) string {
	_, main, _ := strings.Cut(s.get(path), "<main")
	main, _, _ = strings.Cut(main, "</main>")
	return html.UnescapeString(pageTags.ReplaceAllString(main, " "))
}

func TestEachGuestNodeStorageAndPoolHasAPage(t *testing.T) {
	shape{nodes: 3, guests: 6}.play(t, func(s *site) {
		wantParts(t, s.get("/"), `href="?guest=vm:102"`, `href="?guest=ct:103"`, `href="?node=pve3"`, `href="?storage=backups"`, `href="?pool=vm-storage"`,
			`data-address="10.0.0.1:8006"`)
		wantParts(t, s.get("/"), `<dt><a class="name" href="?guest=vm:`)
		for _, name := range []string{"102", "vm:102", "qemu/102", "db"} {
			wantParts(t, s.text("/?guest="+name), "vm:102 (db) running VM on pve3, HA state started", "Backup job yes", "If pve3 fails This guest starts on pve")
		}
		wantParts(t, s.text("/?guest=105"), "This guest stays off")
		wantParts(t, s.text("/?node=pve3"), "pve3 online node", "If pve3 fails Cluster the cluster survives", "vm:105 (erp) VM running", "need a Prometheus")
		wantParts(t, s.text("/?storage=backups"), "backups available", "Used 25 %", "Full on unknown")
		wantParts(t, s.text("/?pool=vm-storage"), "vm-storage active pool of Ceph, replicated")
		for _, query := range []string{"guest=999", "guest=<i>", "node=<i>", "storage=<i>", "pool=<i>"} {
			wantParts(t, s.text("/?"+query), "not found")
			if strings.Contains(s.get("/?"+query), "<i>") {
				t.Errorf("%s is markup on its page", query)
			}
		}
	})
}

func TestThePageOfANodeCountsTheGuestsWithOneOutcome(t *testing.T) {
	shape{nodes: 3, guests: 30}.play(t, func(s *site) {
		wantParts(t, s.text("/?node=pve3"), "Each of 5 guests stays off: it is not under HA")
	})
}

func TestThePageOfAGuestIsNotGreenInAnOutage(t *testing.T) {
	shape{nodes: 3, guests: 6}.play(t, func(s *site) {
		s.must(s.SetNodeDown(3, true))
		s.run(time.Minute)
		wantParts(t, s.text("/?guest=105"), "NOT HEALTHY", "vm:105 (erp) node is offline")
		wantParts(t, s.get("/?guest=105"), `data-each-tab>1 guest without HA is off: vm:105`)
		wantParts(t, s.text("/?node=pve3"), "pve3 offline node")
		wantParts(t, s.text("/"), "pve1 all guests can stop")

		s.loseQuorum()
		wantParts(t, s.text("/?guest=100"), "vm:100 (mail) state unknown")
		if past, _, _ := strings.Cut(s.header(), "Last known state"); strings.Contains(past, "dial") || !strings.Contains(s.header(), "unknown: the present state") {
			t.Errorf("the errors of the requests are not below the last known state: %s", s.header())
		}
	})
}

func TestALossOfQuorumHasItsStart(t *testing.T) {
	shape{nodes: 3, guests: 3}.play(t, func(s *site) {
		s.must(s.SetNodeDown(2, true), s.SetNodeDown(3, true))
		s.run(45 * time.Second)
		s.wantHeader("has quorum", "since 02:03:00")
	})
}

func TestALostNodeCountsTheGuestsThatRunAgainApart(t *testing.T) {
	addGuest := func(s *site) {
		s.must(s.AddVM(pvesim.Guest{VMID: 199, Node: 3, Name: "first", OnBoot: true, Tags: "no-backup"}))
	}
	shape{nodes: 3, guests: 48, prepare: addGuest}.play(t, func(s *site) {
		s.must(s.SetNodeDown(3, true))
		s.run(5 * time.Minute)
		wantParts(t, s.text("/"), "vm:199 (first) starts at boot", "and 1 more 8 restarted")
	})
}

func TestTheTabHardwareListsThePoolsOfZFS(t *testing.T) {
	degrade := func(s *site) { s.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "DEGRADED"}) }
	shape{nodes: 3, guests: 3, prepare: degrade}.play(t, func(s *site) {
		wantParts(t, s.get("/"), `pve2 rpool</td><td>ZFS pool</td><td class="warning" data-order="1">degraded`)
	})
}
