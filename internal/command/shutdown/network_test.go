package shutdown

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestThePlanWarnsOfAPendingNetwork(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	active, _, _ := l.Fake.FileOf(2, nodes.InterfacesFile)
	l.Fake.SetFile(2, nodes.PendingInterfacesFile, active+"\tmtu 1400\n")

	r, err := Plan(t.Context(), l.Cluster, Shutdown{})
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, r.Text(), "pve2 has a pending network change", `vmbr0: adds "mtu 1400"`)
	if _, _, isThere := l.Fake.FileOf(2, nodes.PendingInterfacesFile); !isThere {
		t.Error("the plan has renamed the file")
	}
}

func TestNoNodeBootsIntoAnUntriedNetwork(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	active, _, _ := l.Fake.FileOf(2, nodes.InterfacesFile)
	pending := active + "\tmtu 1400\n"
	l.Fake.SetFile(2, nodes.PendingInterfacesFile, pending)
	l.Fake.SetFile(2, "/etc/systemd/network/50-eno1.link", "[Link]\nName=eno1\n") // pinned long ago

	operatelab.WantWords(t, l.switchOff().Text(), "the shutdown renames its file to /etc/network/interfaces.new.quorate")
	l.powerOn(1, 2, 3)
	l.Fake.Advance(2 * time.Minute)
	if now, _, _ := l.Fake.FileOf(2, nodes.InterfacesFile); now != active {
		t.Errorf("the boot has activated the change:\n%s", now)
	}
	if kept, _, _ := l.Fake.FileOf(2, asideInterfacesFile); kept != pending {
		t.Errorf("the change is not kept: %q", kept)
	}
}

func TestThePendingNetworkStaysIfTheBootRenamesItsPorts(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	active, _, _ := l.Fake.FileOf(2, nodes.InterfacesFile)
	l.Fake.SetFile(2, nodes.PendingInterfacesFile, strings.ReplaceAll(active, "eno1", "nic0"))
	l.Fake.SetFile(2, "/usr/local/lib/systemd/network/50-pve-nic0.link", "[Link]\nName=nic0\n")

	operatelab.WantWords(t, l.switchOff().Text(), "which its next boot activates")
	if _, _, isRenamed := l.Fake.FileOf(2, asideInterfacesFile); isRenamed {
		t.Error("the node boots with the old names in its configuration")
	}
}
