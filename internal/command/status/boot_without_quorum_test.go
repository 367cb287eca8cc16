package status

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// After a boot without quorum, pveproxy starts more than a minute late, and `pvecm status` exits with 2.
func TestStatusOnANodeWithoutQuorumAndAPI(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V92)
	l.Fake.Partition([]int{1}, []int{2})
	l.Fake.Advance(20 * time.Second)
	l.Fake.Inject(pvesim.Rule{Method: "GET", CloseBefore: true})
	l.Fake.Inject(pvesim.Rule{Command: "pvesh", Status: 255})
	r, text := statusOf(t, l)
	if r.OK() || r.Answers[0].API || !r.Answers[0].SSH {
		t.Errorf("%+v", r.Answers)
	}
	operatelab.WantWords(t, text, "no node has quorum", "    ! the API of pve1 does not answer, but SSH does; after a boot, pveproxy waits for quorum\n")
}

func TestStatusOnTheOnlyNodeThatHasBooted(t *testing.T) {
	testkit.Slow(t)
	for _, corosyncHangs := range []bool{false, true} {
		l := newLab(t, pvesim.V92)
		l.LoseNode(2)
		l.LoseNode(3)
		l.Fake.Advance(10 * time.Minute)
		l.Fake.Inject(pvesim.Rule{Method: "GET", CloseBefore: true})
		l.Fake.Inject(pvesim.Rule{Command: "pvesh", Status: 255})
		want := []string{"no node that answers has quorum"}
		if corosyncHangs {
			want = []string{"? unknown: quorum: no API and no corosync answers", "Quorum     unknown"}
			l.TimeOut("pvecm status")
		}
		r, text := statusOf(t, l)
		if r.OK() || !r.Answers[0].SSH || r.Answers[1].SSH {
			t.Errorf("%+v", r.Answers)
		}
		operatelab.WantWords(t, text, want...)
	}
}

func TestStatusBeforeAndAfterTheLateStartOfTheAPI(t *testing.T) {
	l := newLab(t, pvesim.V92, func(o *pvesim.Options) { o.Real = pvesim.RealLateAPI })
	for i := 1; i <= 3; i++ {
		l.LoseNode(i)
	}
	if err := l.Fake.SetNodeDown(1, false); err != nil {
		t.Fatal(err)
	}
	for _, started := range []bool{false, true} {
		l.Fake.Advance(time.Minute)
		r, text := statusOf(t, l)
		if r.Answers[0].API != started {
			t.Errorf("the API has started: %t, but the answer is %+v", started, r.Answers[0])
		}
		operatelab.WantWords(t, text, "no node that answers has quorum")
	}
}
