package pve

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
)

func TestAGuestIsFoundByEachFormOfItsName(t *testing.T) {
	guests := []Guest{
		{VMID: 100, Kind: KindVM, Name: "mail"},
		{VMID: 101, Kind: KindContainer, Name: "dns"},
		{VMID: 102, Kind: KindVM, Name: "dns"},
		{VMID: 103, Kind: KindVM, Name: "100"},
		{VMID: 104, Kind: KindVM},
	}
	for text, want := range map[string]string{
		"100":           "vm:100 (mail)",
		"vm:100":        "vm:100 (mail)",
		"qemu/100":      "vm:100 (mail)",
		"VM 100":        "vm:100 (mail)",
		"vm:100 (mail)": "vm:100 (mail)",
		" mail ":        "vm:100 (mail)",
		"lxc/101":       "ct:101 (dns)",
		"CT 101 (dns)":  "ct:101 (dns)",
		"dns":           "several guests have the name dns: write one of ct:101, vm:102",
		"ct:100":        "the cluster has no guest ct:100, but it has vm:100 (mail)",
		"999":           "the cluster has no guest 999",
		"web":           "the cluster has no guest web",
		"0":             `"0" is not a guest: write its ID, such as vm:100 or 100, or its name`,
		"":              `"" is not a guest: write its ID, such as vm:100 or 100, or its name`,
		"node/100":      `"node/100" is not a guest: write its ID, such as vm:100 or 100, or its name`,
		"vm:-1":         `"vm:-1" is not a guest: write its ID, such as vm:100 or 100, or its name`,

		"vm:100 (mail), ct:101 (dns)": `"vm:100 (mail), ct:101 (dns)" is not a guest: write its ID, such as vm:100 or 100, or its name`,
	} {
		var guest Guest
		ref, err := ParseGuestSelector(text)
		if err == nil {
			guest, err = ref.Find(guests)
		}
		got := guest.String()
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestEachFormOfAnIDIsReadBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		vmid := 100 + random.IntN(999_999_900)
		for _, id := range []GuestID{IDOfVM(vmid), {Kind: KindContainer, VMID: vmid}} {
			for _, text := range []string{id.String(), id.Label(), id.Named("a (b)")} {
				if got, err := ParseGuestSelector(text); got != (GuestSelector{ID: id}) || err != nil {
					t.Fatalf("%q is %#v, %v", text, got, err)
				}
			}
			var got GuestID
			text, err := json.Marshal(id)
			if err != nil || json.Unmarshal(text, &got) != nil || got != id {
				t.Fatalf("%s is %v in JSON, %v", text, got, err)
			}
		}
		osd := OSDID(random.IntN(10_000))
		if got, err := ParseOSDID(osd.String()); got != osd || err != nil {
			t.Fatalf("%s is %v, %v", osd, got, err)
		}
	}
}

func TestParseOSDID(t *testing.T) {
	if got, err := ParseOSDID("0"); got.String() != "osd.0" || err != nil {
		t.Errorf("0 is %v, %v", got, err)
	}
	for _, text := range []string{"", "osd.", "osd.-1", "-1", "mon.3", "3.5"} {
		if got, err := ParseOSDID(text); err == nil {
			t.Errorf("%q is %v, want an error", text, got)
		}
	}
}

func TestThePlaceholderOfProxmoxVEIsNoName(t *testing.T) {
	for want, g := range map[string]Guest{
		"vm:202":         {VMID: 202, Kind: KindVM, Name: "VM 202"},
		"ct:203":         {VMID: 203, Kind: KindContainer, Name: "CT203"},
		"ct:204 (CT203)": {VMID: 204, Kind: KindContainer, Name: "CT203"},
		"vm:205 (VM205)": {VMID: 205, Kind: KindVM, Name: "VM205"},
	} {
		if got := g.String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
