package audit

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func namedGuests() cluster.State {
	s := cluster.State{Nodes: []cluster.Node{{Name: "pve1"}}}
	for i, name := range []string{"mail", "twin", "twin", "pve1", "ssd"} {
		s.Guests = append(s.Guests, pve.Guest{Kind: pve.KindVM, VMID: 103 + i, Name: name})
	}
	return s
}

func TestEachFormOfAGuestIsStoredAsItsID(t *testing.T) {
	for _, tt := range []struct{ risk, subject, want string }{
		{"LocalDisk", "103", "vm:103"},
		{"LocalDisk", "vm:103", "vm:103"},
		{"LocalDisk", "qemu/103", "vm:103"},
		{"LocalDisk", "VM 103", "vm:103"},
		{"LocalDisk", "vm:103 (mail)", "vm:103"},
		{"LocalDisk", "mail", "vm:103"},
		{"ReplicaOld", "mail", "vm:103"},
		{"LocalDisk", "twin", "error"},
		{"LocalDisk", "ct:103", "error"},
		{"LocalDisk", "other", "error"},
		{"LocalDisk", "", ""},
		{"NotEnoughMemory", "pve1", "pve1"},
		{"CephRebuildImpossible", "ssd", "ssd"},
		{"CopiesShareHost", "pool mail", "pool mail"},
	} {
		a := pve.Acceptance{Risk: tt.risk, Subject: tt.subject}
		got, err := resolveSubject(namedGuests(), a)
		if err != nil {
			got = "error"
		}
		if checkErr := CheckAcceptance(a); checkErr != nil || got != tt.want {
			t.Errorf("%s %s: got %q (%v, %v), want %q", tt.risk, tt.subject, got, err, checkErr, tt.want)
		}
	}
}

func TestWhatIsStoredCanBeUndone(t *testing.T) {
	stored := pve.ParseAccepted("LocalDisk vm:103\nLocalDisk ct:999\nLocalDisk twin\n")
	for subject, want := range map[string]string{
		"mail": "vm:103", "qemu/103": "vm:103", "999": "ct:999", "lxc/999": "ct:999", "qemu/999": "vm:999", "twin": "twin",
	} {
		got, err := storedSubject(namedGuests(), stored, pve.Acceptance{Risk: "LocalDisk", Subject: subject})
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", subject, got, err, want)
		}
	}
}
