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

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	gapLength = time.Minute
	// A wait of at least longWait goes on for the first bridgedGap of a gap. A shorter "for" begins again.
	longWait   = 5 * time.Minute
	bridgedGap = 90 * time.Second
)

func coreAlertsByName(t *testing.T) map[string]alerts.Rule {
	all := map[string]alerts.Rule{}
	for _, r := range coreAlerts(t) {
		all[r.Alert] = r
	}
	return all
}

// All scrapes fail from the last step of a short wait on, and from just before bridgedGap of a long one.
func TestAGapStartsNoAlertOfTheCore(t *testing.T) {
	testkit.Slow(t)
	all, rules := readCoreCases(t), coreAlertsByName(t)
	isTested := map[string]bool{"ClusterUnreachable": true, "QuorateNoTargets": true, "QuorateDown": true} // the gap is their fault
	for _, c := range all.Cases {
		for alert, at := range c.Fires {
			name, own := parseCoreSeries(t, alert)
			wait := coreWait(t, rules[name])
			if wait == 0 || isTested[name] {
				continue
			}
			isTested[name] = true

			t.Run(name, func(t *testing.T) {
				t.Parallel()
				start, end := time.Duration(at), time.Duration(at)+5*time.Minute
				if wait >= longWait {
					start -= bridgedGap + coreStep
				}
				interrupted := c
				for ; start <= end; start += gapLength {
					interrupted.gaps = append(interrupted.gaps, start)
				}

				firing := "ALERTS" + own.Set("alertname", name).Set("alertstate", "firing").Labels().String()
				test := coreTest{Name: alert, Interval: coreStep.String(), Input: interrupted.input(t, all, coreJob{Name: "quorate"})}
				test.Checks = []coreCheck{{Expr: "last_over_time(" + firing + "[1h])", At: model.Duration(end)}}
				test.run(t, name)
			})
		}
	}
}

// The first gap begins with the last step of the wait, and the second one when the alert has fired for 2 minutes.
func TestCoreAlertsSurviveGapsOfAMinute(t *testing.T) {
	testkit.Slow(t)
	all := readCoreCases(t)
	rules, byName := map[string]bool{}, coreAlertsByName(t)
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
				if wait := parseWait(t, byName[name].For); wait < longWait {
					due += wait
				}
				gaps := []time.Duration{max(time.Duration(at)-coreStep, coreStep), due + 2*time.Minute}
				interrupted := c
				interrupted.gaps = gaps
				if name == "CephOSDDown" { // the exporter has its whole wait, and restarts in a gap
					interrupted.gaps = gaps[1:]
				}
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

// These waits need three answers in a row. ClusterUnreachable does not fire while two of three arrive.
func TestOutagesAreReportedWhileScrapesAreLost(t *testing.T) {
	testkit.Slow(t)
	const target = `cluster="lab",job="quorate",instance="token"`
	for alert, fault := range map[string]inputSeries{
		"NodeDown":      {Series: `quorate_node_down{node="pve3",departure="failure",` + target + `}`, Values: "1"},
		"GuestDown":     {Series: `quorate_alert_value{alert="GuestDown",id="qemu/100",` + target + `}`, Values: "1"},
		"HAManagerDead": {Series: `quorate_alert_value{alert="HAManagerDead",` + target + `}`, Values: "200"},
	} {
		for name, answers := range map[string]int{"each second": 1, "each third": 2} {
			t.Run(alert+"/"+name, func(t *testing.T) {
				t.Parallel()
				lossy := func(value string) string { return strings.Repeat(strings.Repeat(value+" ", answers)+"stale ", 20) }
				test := coreTest{Name: alert, Interval: coreStep.String(), Input: []inputSeries{
					{Series: fault.Series, Values: lossy(fault.Values)}, {Series: `pve_cluster_quorum{` + target + `}`, Values: lossy("1")},
				}}
				firing := `group(ALERTS{alertname="` + alert + `", alertstate="firing"})`
				test.Checks = []coreCheck{{Expr: firing, At: model.Duration(90 * time.Second), Want: []coreSample{{"{}", 1}}}}
				test.run(t, alert)
			})
		}
	}
}
