package chaos

import (
	"compress/gzip"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql/parser"
)

// replayWalk runs the rules on the recording of a lab, which has metrics that the simulation lacks. It calls look in each state of the lab.
func replayWalk(t *testing.T, b *bundle, look func(state string, r panelReader) error) {
	t.Helper()
	e := newEngine(newStore(false), usualInterval)
	p := newPrometheus(b.groups, &b.plain, e, plan{seed: 1}, func(sentAlert, time.Time) {})
	states, samples := readWalk(t, e)
	for step := 0; len(states) > 0; step++ {
		start := time.Duration(step) * usualInterval
		now := epoch().Add(start)
		for s, values := range samples {
			if step >= len(values) || values[step].Omitted || value.IsStaleNaN(values[step].Value) {
				e.store.markStale(s, now.UnixMilli())
			} else {
				e.store.write(s, now.UnixMilli(), values[step].Value)
			}
		}
		for at := start; at < start+usualInterval; at += tick {
			if err := p.evaluateGroups(t.Context(), at); err != nil {
				t.Fatal(err)
			}
		}
		key := strconv.Itoa(step)
		if state, ends := states[key]; ends {
			delete(states, key)
			if err := look(state, panelReader{engine: e, now: now.Add(usualInterval - time.Second), span: start}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// readWalk returns the names of the states by their last step, and the values of each series at each step.
func readWalk(t *testing.T, e *engine) (states map[string]string, samples map[*series][]parser.SequenceValue) {
	t.Helper()
	states = map[string]string{}
	samples = map[*series][]parser.SequenceValue{}
	for line := range strings.SplitSeq(strings.TrimSpace(walkText(t)), "\n") {
		if rest, isState := strings.CutPrefix(line, "# "); isState {
			step, name, _ := strings.Cut(rest, " ")
			states[step] = name
			continue
		}
		l, values, err := e.parser.ParseSeriesDesc(line)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		samples[e.store.get(labels.NewBuilder(l).Set("cluster", "lab").Labels(), usualInterval.Milliseconds())] = values
	}
	return states, samples
}

func walkText(t *testing.T) string {
	t.Helper()
	file, err := os.Open("../../../dashboards/testdata/walk.series.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
