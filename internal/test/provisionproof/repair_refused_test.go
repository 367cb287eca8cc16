package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

func TestRepairJoinKeepsAMemberThatRefusesARead(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	for _, times := range []int{1, 100} {
		remove := w.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/status", Node: 3, Status: 403, Reason: "Permission check failed", Times: times})
		s, out, errs := newSession(t, w, provision.FormatText)
		s.Options.Target = []string{"join"}
		s.RepairJoin = true
		code, err := s.Plan(t.Context(), "", true)
		if strings.Contains(out.String(), "remove the node") || times > 1 && code == 0 {
			t.Errorf("refused %d times: exit %d, %v\n%s%s", times, code, err, out, errs)
		}
		remove()
	}
}
