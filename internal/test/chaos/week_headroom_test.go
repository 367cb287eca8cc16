package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

// historyRows is rrddata. A node outside of a site has Proxmox VE 9, and an empty cache.
func (a *tokenAPI) historyRows(n *node) []object {
	if a.week != nil {
		return a.week.historyRows(n)
	}
	return []object{{"time": a.world.clock(a.world.now).Unix(), "memused": 32 << 30, "arcsize": 0}}
}

func (a *tokenAPI) certificateRows(n *node) []object {
	if a.week != nil {
		return a.week.certificateRows(n)
	}
	return []object{{"filename": "pve-ssl.pem", "notbefore": a.world.clock(-day).Unix(), "notafter": a.world.clock(700 * day).Unix()}}
}

// rowsWithoutJob is /cluster/backup-info/not-backed-up. It is empty outside of a site.
func (a *tokenAPI) rowsWithoutJob() []object {
	rows := []object{}
	if a.week == nil {
		return rows
	}

	for _, g := range a.world.guests {
		if !slices.ContainsFunc(a.week.site.Jobs, func(job sites.BackupJob) bool { return selects(job, g) }) {
			rows = append(rows, object{"vmid": g.vmid, "type": g.kind, "name": g.name})
		}
	}
	return rows
}

func isEarlyWarning(a coreAlert) bool {
	return slices.Contains([]string{
		"NodeMemoryLow", "ContainerMemoryLow", "ContainerDiskNearFull", "CephPoolNearFull", "HALRMDead", "GuestNotBackedUp", "NodeCertificateExpires",
	}, a.name)
}

// fullMemoryLasts is longer than the waits of the alerts about memory and certificates.
const fullMemoryLasts = 35 * time.Minute

func planOnlyFullMemory(k *week) error {
	k.planFullMemory()
	return k.planBackups()
}

// This is the short form of what planFullMemory adds to each ordinary week.
func TestFullCachesAndDueCertificatesSendNothing(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, site := range []sites.Site{sites.MiniPCs(), sites.OldServers()} {
		t.Run("Proxmox VE "+site.Version+" with a token", func(t *testing.T) {
			playTokenWeekThen(t, site, fullMemoryLasts, planOnlyFullMemory, func(r *tokenRun) {
				for _, a := range r.active {
					t.Errorf("%s is pending or fires", a.subject())
				}

				state, facts := r.exporter.Scrape(t.Context(), collector.Filter{}).State(time.Now())
				if n := state.Nodes[0]; n.MemoryUsed < n.Memory*95/100 {
					t.Errorf("the memory of %s is not full: %d of %d", n.Name, n.MemoryUsed, n.Memory)
				}
				if got := facts.By("quorate_node_memory_used_ratio", "node"); len(got) != len(site.Nodes) {
					t.Errorf("the memory of some nodes is not judged: %v", got)
				}
				if !facts.Is("pve_not_backed_up_total", 1) {
					t.Errorf("the new guest is not read: %+v", state.Headroom)
				}
				for i, n := range state.Nodes {
					isDue := i < 2 // and not overdue, so that its end does not count
					if end := state.Headroom.CertificateEnds[n.Name]; end.IsZero() != isDue {
						t.Errorf("the certificate of %s ends at %v, and its renewal is due: %v", n.Name, end, isDue)
					}
				}
			})
		})

		t.Run("Proxmox VE "+site.Version+" with the package", func(t *testing.T) {
			k := playWeekWith(t, options{core: true}, site, onNodes, fullMemoryLasts, planOnlyFullMemory)
			wantNoCriticalCoreAlert(t, k)
			wantNoMessage(t, k)
		})
	}
}
