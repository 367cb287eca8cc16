package provisionproof

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func TestAUnitJoinsThroughTheAPIWithThePasswordOfTheCommand(t *testing.T) {
	w := reinstalled(t, 3, "")
	w.Tickets = true
	before := len(w.Writes())
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Spec.Spec.Access.API.Password = spec.Secret{}
		s.JoinPassword = pve.NewSecret(RootPassword)
		return addNode(3, 3, "pve3")(ctx, s)
	}, operation.ExitOK)
	inThisOrder(t, w.Writes()[before:], "POST /cluster/config/join")
}
