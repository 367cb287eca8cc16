package spec

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

func TestTagsAreChecked(t *testing.T) {
	for tags, want := range map[string]string{
		"[no-alert, Web, v1.2+x]": "<nil>",
		"['a;b']":                 `"a;b" is not a valid tag`,
		"[-a]":                    `"-a" is not a valid tag`,
		"['']":                    "the value is empty",
		"[web, Web]":              "Web is listed twice",
	} {
		_, err := Parse("f", withGuests(t, "    - {vmid: 101, name: a, node: pve1, tags: "+tags+"}\n"))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", tags, err, want)
		}
	}
}

func TestImportWritesTagsAndTheNodeOfAJob(t *testing.T) {
	f := living()
	f.VMs[100] = nodes.Is(pve.VM{Name: "dns", Tags: pve.List{"no-alert", "quorate", "web", "ä"}})
	f.BackupJobs = nodes.Is([]pve.BackupJob{
		{ID: "usb", Schedule: "02:00", Storage: "pbs", Node: "pve1", All: pve.Bool{V: true}},
		{ID: "old", Schedule: "02:00", Storage: "pbs", Node: "gone", All: pve.Bool{V: true}},
	})
	wantTexts(t, importWith(t, f, nil), "tags: [no-alert, web]", "# tag ä of vm:100 (dns)", "storage: pbs node: pve1", `# backup job old: there is no node "gone"`)
}

func TestImportLeavesOutOnlyTheInvalidOfManyGuests(t *testing.T) {
	f := living()
	var guests []pve.Guest
	var want []int
	for vmid := 100; vmid < 550; vmid++ {
		guests = append(guests, pve.Guest{VMID: vmid, Kind: "qemu", Node: "pve1"})
		vm := pve.VM{Name: "a"}
		switch vmid % 3 {
		case 0:
			vm.Cores = known(999) // the decoder refuses this, and then nothing is validated
		case 1:
			vm.Name = "a_b"
		default:
			want = append(want, vmid)
		}
		f.VMs[vmid] = nodes.Is(vm)
	}
	f.Guests = nodes.Is(guests)

	var got []int
	for _, g := range FromInventory(f).Spec.Guests {
		got = append(got, g.VMID)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the guests %v, want %v", got, want)
	}
}

func TestOtherNamesOfABondsModeGetAdvice(t *testing.T) {
	for mode, want := range map[string]string{"LACP": "802.3ad", "LACP (802.3ad)": "802.3ad", "4": "802.3ad", "1": "active-backup"} {
		text := strings.Replace(read(t, "../../examples/bonds.yaml"), "mode: 802.3ad", "mode: "+mode, 1)
		if _, err := Parse("f", []byte(text)); !strings.Contains(fmt.Sprint(err), "(write "+want+")") {
			t.Errorf("%s: %v", mode, err)
		}
	}
}
