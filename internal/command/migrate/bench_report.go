package migrate

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/internal/operation"
)

// A MigrationRun is one migration of a MigrationBench.
type MigrationRun struct {
	Rate       int     `json:"writesMiBPerSecond"`
	To         string  `json:"to"`
	Throughput float64 `json:"bytesPerSecond,omitempty"` // memory that was sent, divided by the whole duration
	*MoveReport
}

// A BenchReport is the result of a MigrationBench.
type BenchReport struct {
	Guest string         `json:"guest"`
	Runs  []MigrationRun `json:"runs"`

	name string // of the guest
}

// OK is always true: the measured values do not change the exit code.
func (r *BenchReport) OK() bool { return true }

// Text returns the report for people. It has one line for each memory load.
func (r *BenchReport) Text() string {
	if len(r.Runs) == 0 {
		return ""
	}

	var b strings.Builder
	fmt.Fprintf(&b, "%s: median of the migrations (maximum in brackets)\n", namedGuest(r.Guest, r.name))
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(t, "memory load\tmigrations\tduration\tthroughput\tdowntime\tprobe gap\n")
	for i, run := range r.Runs {
		if i == 0 || run.Rate != r.Runs[i-1].Rate {
			fmt.Fprint(t, r.tableRow(run.Rate))
		}
	}

	_ = t.Flush() // it writes to a strings.Builder, which never fails
	if i := slices.IndexFunc(r.Runs, func(m MigrationRun) bool { return len(m.Warnings) > 0 }); i >= 0 {
		fmt.Fprintf(&b, "warning: %s\n", strings.Join(r.Runs[i].Warnings, "; "))
	}
	return b.String()
}

// tableRow summarizes the migrations with one memory load. Tabs separate its columns.
func (r *BenchReport) tableRow(rate int) string {
	load := "none"
	if rate > 0 {
		load = fmt.Sprintf("%d MiB/s", rate)
	}

	var durations, downtimes, gaps []*operation.Seconds
	var throughputs []float64
	for _, m := range r.Runs {
		if m.Rate == rate {
			durations = append(durations, m.Duration)
			downtimes = append(downtimes, m.Downtime)
			gaps = append(gaps, m.Gap)
			throughputs = append(throughputs, m.Throughput)
		}
	}

	count := len(durations)
	slices.Sort(throughputs)
	medianMiB := throughputs[count/2] / (1 << 20)
	return fmt.Sprintf("%s\t%d\t%s\t%.0f MiB/s\t%s\t%s\n", load, count, formatMedian(durations), medianMiB, formatMedian(downtimes), formatMedian(gaps))
}

// formatMedian returns "median (maximum)" of the values that are not nil, or "-" if there are none. It modifies the slice all.
func formatMedian(all []*operation.Seconds) string {
	all = slices.DeleteFunc(all, func(s *operation.Seconds) bool { return s == nil })
	if len(all) == 0 {
		return "-"
	}
	slices.SortFunc(all, func(a, b *operation.Seconds) int { return int(a.Duration() - b.Duration()) })
	return fmt.Sprintf("%s (%s)", all[len(all)/2], all[len(all)-1])
}
