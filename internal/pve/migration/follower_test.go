package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A fakeSource is a node with one migration.
type fakeSource struct {
	now        time.Time
	task       pve.Task
	log        []map[string]string
	err        error
	pagesLeft  int // until one request fails
	offline    bool
	nodeAhead  time.Duration
	clockHangs bool
	lost       string // another node that is offline
	guestOn    string
	follower   Follower
}

func newFakeSource() *fakeSource {
	s := &fakeSource{now: time.Unix(1_800_000_000, 0), guestOn: "pve1", pagesLeft: 100}
	s.task = pve.Task{UPID: "UPID", Node: "pve1", Type: "qmigrate", ID: "100", StartTime: pve.Int{V: s.now.Unix(), Known: true}}
	s.follower = Follower{API: func(string) pve.API { return s }, Now: func() time.Time { return s.now }}
	s.write(s.now, starting)
	s.write(s.now, firstPass)
	return s
}

func (s *fakeSource) write(at time.Time, line string) {
	nepal := time.FixedZone("", 345*60)
	s.log = append(s.log, map[string]string{"t": at.In(nepal).Format(time.DateTime) + " " + line})
}

func (s *fakeSource) Do(ctx context.Context, _, path string, _ pve.Params, out any) error {
	if path == "/nodes/pve1/time" {
		if s.clockHangs {
			<-ctx.Done()
			return ctx.Err()
		}
		return json.Unmarshal(fmt.Appendf(nil, `{"time":%d}`, s.now.Add(s.nodeAhead).Unix()), out)
	}
	if s.pagesLeft--; s.pagesLeft == -1 {
		return context.DeadlineExceeded
	}
	var start, limit int
	if _, err := fmt.Sscanf(path, "/nodes/pve1/tasks/UPID/log?start=%d&limit=%d", &start, &limit); err != nil {
		return err
	}
	text, err := json.Marshal(s.log[start:min(start+limit, len(s.log))])
	return errors.Join(s.err, err, json.Unmarshal(text, out))
}

func (s *fakeSource) Guest(int) (pve.Guest, bool) {
	return pve.Guest{Name: "mail", Node: s.guestOn}, true
}
func (s *fakeSource) IsKnownOffline(node string) bool { return s.offline || node == s.lost }
func (s *fakeSource) read(t *testing.T) []Progress {
	return s.follower.Read(t.Context(), []pve.Task{s.task}, s)
}

func TestOldNumbersAreNotShown(t *testing.T) {
	for want, fault := range map[string]func(*fakeSource){
		"progress unknown: pve1 is offline":                            func(s *fakeSource) { s.offline = true },
		"progress unknown: cannot read the task log: no route":         func(s *fakeSource) { s.err = errors.New("no route") },
		"progress unknown: the task has reported no progress for 20 s": func(s *fakeSource) { s.now = s.now.Add(20 * time.Second) },
		"progress unknown: the target pve2 is offline":                 func(s *fakeSource) { s.lost = "pve2" },
		"the task failed: aborted; the target pve2 is offline":         func(s *fakeSource) { s.lost = "pve2"; s.task.Status = "aborted" },
		"the task failed: unexpected status":                           func(s *fakeSource) { s.task.Status = "unexpected status" },
	} {
		for _, readBefore := range []bool{false, true} {
			s := newFakeSource()
			if readBefore && s.read(t)[0].Rate != 128<<20 {
				t.Fatal("no rate before the fault")
			}
			fault(s)
			if p := s.read(t)[0]; p.State() != want || p.Transfer != (Transfer{}) {
				t.Errorf("got %s with %+v, want %s", p, p.Transfer, want)
			}
		}
	}
}

func TestARecoveredGuestDoesNotMigrate(t *testing.T) {
	s := newFakeSource()
	s.offline = true
	s.guestOn = "pve3"
	if all := s.read(t); len(all) != 0 {
		t.Error(all)
	}
}

func TestOnlyTheLastMigrationOfAGuestIsCurrent(t *testing.T) {
	s := newFakeSource()
	earlier := s.task
	earlier.Status = "OK"
	earlier.StartTime.V -= 30
	if got := Current([]pve.Task{earlier, s.task}, s.now); len(got) != 1 || !got[0].Runs() {
		t.Error(got)
	}
}

func TestNewLinesCountWhateverTheClockOfTheNode(t *testing.T) {
	s := newFakeSource()
	s.read(t)
	s.write(s.now.Add(-10*time.Minute), beyond)
	if p := s.read(t)[0]; p.Phase != Changes {
		t.Error(p)
	}
}

func TestASampleShowsThatAMigrationConverges(t *testing.T) {
	s := newFakeSource()
	sample := Sample{VMID: 100, Source: "pve1", Pass: 2, Sent: 1 << 30, Remaining: 600, Rate: 100, DirtyRate: 40, Converges: new(true)}
	for _, logs := range [][]Progress{s.read(t), nil} {
		all := WithSamples(logs, []Sample{sample}, s)
		if len(all) != 1 || !strings.HasSuffix(all[0].String(), "converging, about 10 s left") {
			t.Error(all)
		}
	}
}

func TestTheClockOfTheReaderDoesNotMatter(t *testing.T) {
	for _, ahead := range []time.Duration{20 * time.Second, -time.Minute, 3 * time.Hour} {
		for silence, want := range map[time.Duration]Phase{0: Memory, time.Minute: Unknown} {
			s := newFakeSource()
			s.now = s.now.Add(silence)
			s.follower.Now = func() time.Time { return s.now.Add(ahead) }
			if p := s.read(t)[0]; p.Phase != want {
				t.Errorf("%s ahead, silent for %s: %s", ahead, silence, p)
			}
		}
	}
}

func TestTheEndOfDaylightSavingTimeIsNoStall(t *testing.T) {
	s := newFakeSource()
	s.now = s.now.Add(time.Second)
	s.write(s.now.Add(-time.Hour), firstPass)
	if p := s.read(t)[0]; p.Phase != Memory {
		t.Error(p)
	}
}

func TestALongLogIsReadInSeveralCalls(t *testing.T) {
	s := newFakeSource()
	for range 6000 {
		s.write(s.now, beyond)
	}
	for _, want := range []Phase{Unknown, Changes} {
		s.pagesLeft = 1
		if p := s.read(t)[0]; p.Phase != want {
			t.Errorf("got %s, want the phase %s", p, want)
		}
	}
}

func TestOnlyThePassOutlastsItsSample(t *testing.T) {
	s := newFakeSource()
	sample := Sample{Pass: 2, Sent: 1<<30 - 400, Remaining: 600, Rate: 100, DirtyRate: 40, Converges: new(true)} // 4 s old
	for i, want := range []string{"converging, about 6 s left", "no recent warning in the task log"} {
		s.follower.Sample = func(context.Context, int, pve.Task) (Sample, bool) { return sample, i == 0 }
		if got := s.read(t)[0].Outlook(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAWarningNamesWhatWasMeasured(t *testing.T) {
	for _, tt := range []struct {
		log    string
		sample Sample
		want   string
	}{
		{beyond + raised, Sample{Rate: 100, DirtyRate: 40, Converges: new(true)}, "allowed downtime raised to 400ms"},
		{beyond, Sample{Rate: 100, DirtyRate: 95, Converges: new(false)}, "dirty rate near or above the transfer rate"},
		{beyond, Sample{Converges: new(false)}, "transfer recently stalled"},
	} {
		if p := tt.sample.refine(parseText(tt.log)); p.Outlook() != tt.want || !p.Troubled() {
			t.Errorf("got %q, troubled %t; want %q", p.Outlook(), p.Troubled(), tt.want)
		}
	}
}

func TestAStepOfOurClockIsNoStall(t *testing.T) {
	s := newFakeSource()
	nodeTime := s.now
	s.now = time.Now()
	s.nodeAhead = nodeTime.Sub(s.now)
	s.read(t)

	s.now = testkit.ClockSet(s.now.Add(20*time.Second), time.Hour)
	s.nodeAhead -= time.Hour
	s.write(nodeTime.Add(20*time.Second), firstPass)
	if p := s.read(t)[0]; p.Phase != Memory {
		t.Errorf("got %s", p)
	}
}

func TestAClockThatHangsDelaysTheProgressOnceAndBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFakeSource()
		s.clockHangs = true
		ctx, cancel := context.WithTimeout(t.Context(), logsTimeout)
		defer cancel()

		began := time.Now()
		for range 3 {
			s.follower.Read(ctx, []pve.Task{s.task}, s)
		}
		if took := time.Since(began); took != clockTimeout {
			t.Errorf("three reads take %s", took)
		}
	})
}
