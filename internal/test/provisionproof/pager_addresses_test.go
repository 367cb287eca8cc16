package provisionproof

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// One SSH connection is lost while `pager install --heartbeat URL` reads the installed addresses.
func TestPagerKeepsAddressesAfterALostConnection(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	want := &w.Spec.Spec.Monitoring.Pager
	want.Nodes = w.Spec.NodeNames()
	want.Notify = []string{"me@example.com"}
	apply(t, w)

	want.Notify = nil
	for nth := 1; nth <= 4; nth++ {
		want.Heartbeat = fmt.Sprint("https://hc.example/", nth)
		remove := w.Fake.Inject(pvesim.Rule{Command: "cat " + pager.NotifyFile, CloseBefore: true, Nth: nth})
		s, out, progress := newSession(t, w, provision.FormatText)
		s.Options.Target = []string{"pager"}
		s.Confirm = func(string) (bool, error) { return true, nil }
		if code, err := s.Apply(t.Context(), nil); err != nil {
			t.Errorf("read %d is lost: exit code %d, %v\n%s%s", nth, code, err, out, progress)
		}
		remove()
		for i := 1; i <= 3; i++ {
			text, _, _ := w.Fake.FileOf(i, pager.NotifyFile)
			if !strings.Contains(text, "me@example.com") || !strings.Contains(text, want.Heartbeat) {
				t.Errorf("read %d is lost: pve%d has the addresses %q", nth, i, text)
			}
		}
	}
}

func TestThePagersLoseOnlyTheAddressesThatThePlanNames(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	const beat = "heartbeat https://hc.example/SECRET\n"
	two, all := []string{"pve1", "pve2"}, w.Spec.NodeNames()
	w.Spec.Spec.Monitoring.Pager = spec.Pager{Nodes: two, Notify: []string{"me@example.com", "ntfy://ntfy.sh/SECRET"}, Heartbeat: "https://hc.example/SECRET"}
	apply(t, w)

	for _, step := range []struct {
		given        spec.Pager
		format       string
		says, result string
	}{
		{spec.Pager{Nodes: two, Notify: []string{"me@example.com", "some@example.com"}}, provision.FormatJSON,
			"removes the address ntfy at ntfy.sh, line 3 of", "me@example.com\nsome@example.com\n" + beat},
		{spec.Pager{Nodes: two, Notify: []string{"me@example.com"}}, provision.FormatText,
			"(removes the address some@example.com)", "me@example.com\n" + beat},
		{spec.Pager{Nodes: []string{"pve3"}}, provision.FormatText, "pve3: start", "me@example.com\n" + beat},
		{spec.Pager{Nodes: all, Heartbeat: "none"}, provision.FormatText, "(removes the heartbeat https at hc.example, line 3 of", "me@example.com\n"},
	} {
		w.Spec.Spec.Monitoring.Pager = step.given
		said := expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
			s.Format = step.format
			s.Options.Target = []string{"pager"}
			return s.Apply(ctx, nil)
		}, operation.ExitOK, step.says).said
		if strings.Contains(said, "SECRET") {
			t.Errorf("the output has a secret:\n%s", said)
		}
		for _, node := range step.given.Nodes {
			if got := output(t, w, slices.Index(all, node)+1, "cat "+pager.NotifyFile); got != pager.FileHeader+step.result {
				t.Errorf("after %+v, %s has\n%s", step.given, node, got)
			}
		}
	}
}

func TestThePagersRefuseTheLineOfATeam(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	w.Spec.Spec.Monitoring.Pager = spec.Pager{Nodes: w.Spec.NodeNames(), Notify: []string{"me@example.com", "tag:web web@example.com"}}

	s, out, progress := newSession(t, w, provision.FormatText)
	s.Options.Target = []string{"pager"}
	s.Confirm = func(string) (bool, error) { return true, nil }
	code, err := s.Apply(t.Context(), nil)
	if said := fmt.Sprint(err, out, progress); code == operation.ExitOK || !strings.Contains(said, "the pagers cannot send to a team") {
		t.Errorf("exit code %d: %s", code, said)
	}
}
