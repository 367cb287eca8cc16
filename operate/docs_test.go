package operate

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// TestDocsShowTheOutput compares the sample output in the docs with that of the commands.
func TestDocsShowTheOutput(t *testing.T) {
	shows := func(page, text string) {
		t.Helper()
		operatelab.WantInDocs(t, "../docs/"+page, text)
	}
	report := func(r Report, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return r.Text()
	}

	l := newLab(t, pvesim.V92, operatelab.Homelab)
	l.Name = "homelab"
	shows("reference/status.md", report(l.Status(t.Context())))
	shows("guides/operate.md", report(l.Migrate(t.Context(), Move{VMID: 200, Target: "pve3"})))
	down(3)(t, l)
	problems, _, _ := strings.Cut(report(l.Status(t.Context())), "\n\n")
	shows("05-status.md", problems+"\n")

	l = newRollingLab(t, pvesim.V92, operatelab.Homelab)
	l.Name = "homelab"
	shows("guides/operate.md", report(l.PlanRollingUpdate(t.Context(), RollingUpdate{Reboot: RebootAuto})))
	shows("guides/operate.md", report(l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2"})))
	_, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve1"})
	if err == nil {
		t.Fatal("a second node went into maintenance mode")
	}
	shows("guides/operate.md", "quorate: "+err.Error()+"\n")
	shows("guides/operate.md", report(l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"})))
}

const newKernel = "6.14.11-3-pve"

// newRollingLab returns a lab with updates on all nodes, and a new kernel on pve1 and pve2.
func newRollingLab(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *lab {
	t.Helper()
	l := newLab(t, v, change...)
	manager := pvesim.Update{Package: "pve-manager", From: "9.2.11", To: "9.2.12"}
	kernel := pvesim.Update{Package: "proxmox-kernel-" + newKernel + "-signed", To: "6.14.11-3"}
	l.fake.SetUpdates(1, manager, kernel)
	l.fake.SetUpdates(2, manager, kernel)
	l.fake.SetUpdates(3, manager)
	return l
}
