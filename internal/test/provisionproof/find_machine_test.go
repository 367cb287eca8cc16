package provisionproof

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func TestFindMachineWithoutConfirmRefusesTheHostKey(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V92, 3, oneOSD, ""), pvesim.V92)
	apply(t, w)
	s, _, _ := newSession(t, w, provision.FormatText)
	s.Spec.Spec.Access = spec.Access{SSH: spec.SSHAccess{User: "root"}}

	_, err := s.FindMachine(t.Context(), w.Fake.Node(3).SSHAddr(), provision.Connection{Via: nodes.ViaSSH, SSHPassword: RootPassword})
	if _, refused := errors.AsType[*nodes.UnknownHostsError](err); !refused {
		t.Errorf("got %v, want an unknown host key", err)
	}
}
