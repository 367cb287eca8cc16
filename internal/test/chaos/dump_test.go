package chaos

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/value"
)

// dump writes all that is needed to analyse a sequence without playing it again: SEED.txt and SEED.series.
func (s *sequence) dump(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	name := filepath.Join(dir, fmt.Sprint(s.plan.seed))
	if err := os.WriteFile(name+".txt", []byte(s.wholeStory()), 0o644); err != nil {
		return err
	}
	var b strings.Builder
	for _, m := range where(s.monitors, func(m *monitor) bool { return m.prometheus != nil }) {
		byName := m.prometheus.store.byName
		for _, metric := range slices.Sorted(maps.Keys(byName)) {
			for _, one := range byName[metric] {
				fmt.Fprintf(&b, "%s %s%s%s\n", m, metric, one.labels.MatchLabels(false, "cluster"), changesOf(one))
			}
		}
	}
	return os.WriteFile(name+".series", []byte(b.String()), 0o644)
}

// wholeStory returns the events, the whole messages and the violations.
func (s *sequence) wholeStory() string {
	all := slices.Clone(s.world.diary)
	for _, m := range s.messages {
		all = append(all, entry{m.at, "| " + strings.ReplaceAll(m.text, "\n", " | ")})
	}
	for _, v := range s.violations {
		all = append(all, entry{v.at, "VIOLATION " + v.sort() + " | " + strings.ReplaceAll(v.text, "\n", " ")})
	}
	slices.SortStableFunc(all, func(a, b entry) int { return int(a.at - b.at) })
	var b strings.Builder
	fmt.Fprintln(&b, s.plan.shape)
	for _, e := range all {
		fmt.Fprintln(&b, e.at, e.text)
	}
	return b.String()
}

// changesOf returns TIME=VALUE for each change of a series. The value is "-" at its end, and "@TIME" if it is a time of the sequence.
// "+" follows a value that goes with the clock, and "(until TIME)" one that was the last before Prometheus stopped.
func changesOf(s *series) string {
	at := func(t int64) time.Duration { return time.UnixMilli(t).Sub(epoch()).Truncate(time.Second) }
	var b strings.Builder
	for i, r := range s.runs {
		fmt.Fprintf(&b, " %s=", at(r.from))
		switch moment := at(int64(r.value * 1000)); {
		case value.IsStaleNaN(r.value):
			b.WriteString("-")
			continue
		case moment.Abs() < never:
			fmt.Fprint(&b, "@", moment)
		default:
			fmt.Fprintf(&b, "%.6g", r.value)
		}
		if r.clock {
			b.WriteString("+")
		}
		if r.to != forever && (i+1 == len(s.runs) || s.runs[i+1].from > r.to+s.interval) {
			fmt.Fprintf(&b, "(until %s)", at(r.to))
		}
	}
	return b.String()
}
