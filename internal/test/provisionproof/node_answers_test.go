package provisionproof

import (
	"context"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

func TestALivingNodeLeavesInOneRunIfCephNeverAnswers(t *testing.T) {
	testkit.Slow(t)
	t.Parallel() // the limit is in real time
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	w.Fake.Inject(pvesim.Rule{Command: "ceph mon remove", NeverEnd: true})
	expect(t, w, removeNode("pve3", ""), operation.ExitOK, "`ceph mon remove pve3`: no answer in 15s")
	inThisOrder(t, w.Writes(), "mon remove pve3", "disable --now ceph-mon@pve3", "poweroff")
	endsAs(t, w, withoutPVE3)
	if state := w.Fake.NodeStatus(3); state != "gone" {
		t.Errorf("the HA state of pve3 is %q", state)
	}
}

// wrongAnswers carries out the calls that match, and then returns an error.
type wrongAnswers struct {
	nodes.Set
	calls *regexp.Regexp
	err   error
}

type wrongAnswersOf struct {
	wrongAnswers
	node string
}

func (w wrongAnswers) API(node string) pve.API       { return wrongAnswersOf{w, node} }
func (w wrongAnswers) Shell(node string) nodes.Shell { return wrongAnswersOf{w, node} }

func (w wrongAnswersOf) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	err := w.Set.API(w.node).Do(ctx, method, path, p, out)
	if err == nil && w.calls.MatchString(method+" "+path) {
		return w.err
	}
	return err
}

func (w wrongAnswersOf) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	out, err := w.Set.Shell(w.node).Run(ctx, c)
	if err == nil && w.calls.MatchString(c.String()) {
		return out, w.err
	}
	return out, err
}

func TestTheStateDecidesWhetherAChangeOfANodeCommandWasMade(t *testing.T) {
	calls := regexp.MustCompile(`^ceph (mon remove|auth rm|osd (out|purge|crush rm|unset-group))|activate 2|^rm -rf /etc/pve/nodes|` +
		`^DELETE /cluster/config/nodes|^PUT /cluster/ha/rules|^POST .*/(hosts|config/join|ceph/mon/.*|ceph/mgr/.*)$`)
	answers := []error{
		&nodes.CommandError{Node: "pve1", Command: "any", Code: 1, Stderr: "failed"},
		&nodes.LostError{Node: "pve1", What: "any", Err: io.EOF},
	}
	for _, answer := range testkit.Sample(t, answers, 1) {
		misled := func(run command) command {
			return func(ctx context.Context, s *provision.Session) (int, error) {
				s.Nodes = wrongAnswers{s.Nodes, calls, answer}
				return run(ctx, s)
			}
		}
		w := reinstalled(t, 4, withQDevice)
		expect(t, w, misled(addNode(3, 4, "pve3")), operation.ExitOK, "is no longer needed after this error")
		endsAs(t, w, "records [], qdevice true, "+allFourBack)
		expect(t, w, misled(removeNode("pve3", "")), operation.ExitOK)
		endsAs(t, w, withoutPVE3)
		if found := traces(t, w); len(found) > 0 {
			t.Errorf("pve3 is still in %q", found)
		}
	}
}

func TestANodeLeavesWhileStoragesHaveAbsurdSizes(t *testing.T) {
	testkit.Slow(t)
	w, err := NewWorld(smallFile(t, pvesim.V93, 4, oneOSD, ""), pvesim.V93, func(o *pvesim.Options) { o.Real = pvesim.RealAbsurdSizes })
	must(t, err)
	t.Cleanup(w.Fake.Close)
	apply(t, w)
	w.Fake.Advance(time.Minute)
	output(t, w, 1, "ceph osd out 3")
	if resources := output(t, w, 1, "pvesh get /cluster/resources"); !strings.Contains(resources, "18446744054835569093") {
		t.Errorf("all sizes are sane: %s", resources)
	}
	expect(t, w, removeNode("pve4", ""), operation.ExitOK)
}
