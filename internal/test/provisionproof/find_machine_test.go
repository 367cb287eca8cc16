package provisionproof

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func TestFindMachineWithoutConfirmRefusesTheHostKey(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	s, _, _ := newSession(t, w, provision.FormatText)
	s.Spec.Spec.Access = spec.Access{SSH: spec.SSHAccess{User: "root"}}

	_, err := s.FindMachine(t.Context(), w.Fake.Node(3).SSHAddr(), provision.Connection{Via: nodes.ViaSSH, SSHPassword: RootPassword})
	if _, refused := errors.AsType[*nodes.UnknownHostsError](err); !refused {
		t.Errorf("got %v, want an unknown host key", err)
	}
}

func TestFindMachineRefusesTheNameOfAMemberInAnotherCase(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	s, _, _ := newSession(t, w, provision.FormatText)
	s.Spec.Spec.Access = spec.Access{SSH: spec.SSHAccess{User: "root"}}
	w.Fake.Inject(pvesim.Rule{Node: 3, Command: "/etc/pve/.members", Body: `{"nodename": "PVE2", "version": 0}`})

	how := provision.Connection{Via: nodes.ViaSSH, SSHPassword: RootPassword, Confirm: func([]nodes.HostKey) error { return nil }}
	_, err := s.FindMachine(t.Context(), w.Fake.Node(3).SSHAddr(), how)
	if want := "has the name PVE2, which differs from the member pve2 only in case"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
