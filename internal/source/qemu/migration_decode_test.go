package qemu

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWrongValueFromQEMU(t *testing.T) {
	t.Parallel()
	view := func(m Migration) (numbers []pve.Float, converging pve.Bool) {
		o := outgoing{last: m}
		o.passes.update(m)
		r := o.view(time.Time{})
		return []pve.Float{
			r.ExpectedDowntime, r.Elapsed, r.CPUThrottle, r.RAMTotal, r.RAMTransferred, r.RAMRemaining, r.DirtyRate, r.Throughput, r.Iterations,
			scaled(m.Downtime, 1),
		}, r.Converging
	}
	for _, reply := range recordedReplies(t) {
		var right Migration
		if err := json.Unmarshal(reply, &right); err != nil {
			t.Fatal(err)
		}
		want, wantConverging := view(right)
		for wrong := range testkit.WrongValues(t, reply) {
			var m Migration
			err := json.Unmarshal(wrong.Text, &m)
			if (err != nil) != (wrong.Path == ".status") {
				t.Errorf("%s: %v", wrong, err)
			}
			if err != nil {
				continue
			}
			got, converging := view(m)
			if right.isSupersededBy(m) || m.sourcePhase() != right.sourcePhase() || converging.Known && converging != wantConverging {
				t.Errorf("%s changes the meaning of %s", wrong, reply)
			}
			lost := 0
			for i := range want {
				if got[i] == want[i] {
					continue
				}
				lost++
				if got[i].Known || lost > 1 && wrong.Path != ".ram" {
					t.Errorf("%s: got %v, want %v", wrong, got, want)
				}
			}
		}
	}
}

func TestWrongValueInTheStateOfAVM(t *testing.T) {
	t.Parallel()
	replies := make(chan []byte, 1)
	fake := newFake(t, 1, func(c *fakeClient) {
		c.greet()
		c.obey(func(name, id string) bool {
			if name == "query-status" {
				c.reply(id, string(<-replies))
			}
			return name == "query-status"
		})
	})
	reader := testkit.WrongValueReader{Optional: "running singlestep", Read: func(reply []byte) (any, error) {
		replies <- reply
		s, err := NewClient().Query(t.Context(), fake.path, true)
		return s.VMState, err
	}}
	for _, reply := range []string{
		`{"status": "running", "singlestep": false, "running": true}`,
		`{"status": "inmigrate", "running": false}`,
		`{"status": "of-a-later-version", "running": false}`,
	} {
		reader.Check(t, "query-status", []byte(reply))
	}
	if state, err := reader.Read([]byte(`{}`)); err == nil {
		t.Errorf("without a status, the state is %q", state)
	}
}
