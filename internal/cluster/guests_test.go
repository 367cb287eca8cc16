package cluster

import (
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestGuestsAndTheirTasksHaveNames(t *testing.T) {
	s := State{Guests: []pve.Guest{{VMID: 100, Kind: pve.KindVM, Name: "mail"}, {VMID: 202, Kind: pve.KindVM, Name: "VM 202"}}}
	for _, tt := range []struct{ got, want string }{
		{s.NamedGuest("vm:100"), "vm:100 (mail)"},
		{s.NamedGuest("vm:202"), "vm:202"},
		{s.NamedGuest("ct:999"), "ct:999"},
		{s.NamedTask("vzdump", "100"), "vzdump vm:100 (mail)"},
		{s.NamedTask("vzdump", ""), "vzdump"},
		{s.NamedTask("qmdestroy", "999"), "qmdestroy 999"},
		{s.NamedTask("cephdestroyosd", "100"), "cephdestroyosd 100"},
	} {
		if tt.got != tt.want {
			t.Errorf("got %q, want %q", tt.got, tt.want)
		}
	}
}
