package ruletests

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/internal/test/testkit"
)

const gapLength = time.Minute

// The first gap begins with the last step of the wait, and the second one when the alert has fired for 2 minutes.
func TestCoreAlertsSurviveGapsOfAMinute(t *testing.T) {
	testkit.Slow(t)
	all := readCoreCases(t)
	rules := map[string]bool{}
	for _, c := range all.Cases {
		if c.Brief || c.Lasts > 0 || c.Ends > 0 {
			continue
		}

		for alert, at := range c.Fires {
			name, own := parseCoreSeries(t, alert)
			rules[name] = true
			firing := "ALERTS" + own.Set("alertname", name).Set("alertstate", "firing").Labels().String()

			t.Run(c.Name+"/"+alert, func(t *testing.T) {
				t.Parallel()
				due := time.Duration(at) + gapLength
				gaps := []time.Duration{max(time.Duration(at)-coreStep, coreStep), due + 2*time.Minute}
				interrupted := c
				interrupted.gaps = gaps
				test := coreTest{Name: alert, Interval: coreStep.String(), Input: interrupted.input(t, all, coreJob{Name: "quorate"})}

				for now := due; now <= gaps[1]+2*gapLength; now += coreStep {
					test.Checks = append(test.Checks, coreCheck{Expr: "group(" + firing + ")", At: model.Duration(now), Want: []coreSample{{"{}", 1}}})
				}
				test.run(t, name)
			})
		}
	}

	for _, r := range coreAlerts(t) {
		if !rules[r.Alert] {
			t.Errorf("%s fires in no case that gets gaps", r.Alert)
		}
	}
}

// withGaps returns the samples of a metric as Prometheus stores them if all scrapes fail for gapLength after each of some times.
func withGaps(t *testing.T, metric, text string, starts []time.Duration) string {
	t.Helper()
	if starts == nil {
		return text
	}
	_, samples, err := parser.NewParser(parser.Options{}).ParseSeriesDesc("x " + text)
	if err != nil {
		t.Fatal(err)
	}

	var values []string
	for i, sample := range samples {
		now := time.Duration(i) * coreStep
		isInGap := slices.ContainsFunc(starts, func(start time.Duration) bool { return now >= start && now < start+gapLength })
		switch {
		case isInGap && metric == "up":
			values = append(values, "0")
		case isInGap, math.IsNaN(sample.Value):
			values = append(values, "stale")
		case sample.Omitted:
			values = append(values, "_")
		default:
			values = append(values, fmt.Sprint(sample.Value))
		}
	}
	return strings.Join(values, " ")
}
