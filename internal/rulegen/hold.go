package rulegen

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// whileMonitored is the default for the key "while" of a rule. With it, an alert without data keeps firing only as long as Prometheus has a
// target in the alert's cluster. So the alerts of a cluster end if the user removes its targets.
const whileMonitored = `on (cluster) up{job="proxmox"}`

var recordName = lazyregexp.New(`^\w+(?::\w+)+$`)

// A hold has the rules that keep an alert firing while its data is missing. Their expressions still have calls of macros.
type hold struct {
	records []alerts.Rule
	held    string // a query for the subjects (guests, nodes, …) whose last known state is the fault
	firing  string // a query for the subjects for which the alert fires
}

// holdOf returns the hold for an alert that has the key "fault". wait is the "for" of that alert, and interval that of its group.
//
// An alert cannot simply keep the last value of its fault, because most faults also occur briefly in normal operation. If the data ended at
// such a moment, the old value would last for the whole wait, and the alert would fire. So a series NAME:lasting records the fault only
// after it has lasted for the whole wait, and records 0 when it is over. Without data, the alert reads the last value of that series.
func holdOf(rule sourceRule, wait, interval time.Duration) (hold, error) {
	var h hold
	fault := strings.TrimSpace(rule.Fault)
	if rule.RecordedAs != "" {
		h.records = append(h.records, alerts.Rule{Record: rule.RecordedAs, Expr: rule.Fault})
		fault = rule.RecordedAs
	}
	if err := checkHold(rule, fault); err != nil {
		return h, err
	}
	while := cmp.Or(rule.While, whileMonitored)

	// A steady fault does not occur briefly, so the alert can keep its last value, and needs no series NAME:lasting.
	if rule.Steady {
		h.held = fmt.Sprintf("($last_known(%s, %s) > 0)", fault, rule.Hold)
		h.firing = fmt.Sprintf("$held() and %s", while)
		return h, nil
	}

	lasting := strings.TrimSuffix(fault, ":seen") + ":lasting"
	h.held = fmt.Sprintf("($last_known(%s, %s) > 0)", lasting, rule.Hold)
	withoutData := "$held()"
	if !rule.KeepsValue && strings.Contains(rule.Title+rule.Description, "$value") {
		withoutData = "0 * $held()" // $value becomes 0, so that the message does not present an old number as current
	}

	seen := fault + " > 0"
	var expr string
	switch {
	case rule.Healthy == "":
		// The series of the fault is 0 for health. Record 0 if it was 0 at any time during the wait. Otherwise record its value, provided
		// that it was already above 0 at the start of the wait.
		expr = fmt.Sprintf("min_over_time(%[1]s[%[2]s]) == 0\nor %[1]s and %[1]s offset %[2]s > 0", fault, inSeconds(wait))
	case rule.ZeroWithoutFault:
		// Here the value 0 does not prove health. Record the fault if it was above 0 for the whole wait. Record 0 if rule.Healthy matches.
		expr = fmt.Sprintf("%[1]s and %[1]s offset %[2]s > 0 and min_over_time(%[1]s[%[2]s]) > 0\n%[3]s", fault, inSeconds(wait), orEnd(rule))
	default:
		// The series exists only while the fault lasts. Record the fault if the series exists at the start, the middle and the end of the
		// wait. Record 0 if rule.Healthy matches and the series is absent.
		seen = fault
		if rule.RecordedAs != "" {
			seen = current(fault, interval)
		}
		expr = fmt.Sprintf("%[1]s and %[2]s offset %[3]s and %[2]s offset %[4]s\n%[5]s unless (%[6]s)",
			positive(seen, rule.KeepsValue), fault, inSeconds(wait/2), inSeconds(wait), orEnd(rule), seen)
	}

	h.records = append(h.records, alerts.Rule{Record: lasting, Expr: expr})
	h.firing = fmt.Sprintf("%s\nor %s and %s", seen, withoutData, while)
	return h, nil
}

func checkHold(rule sourceRule, fault string) error {
	switch {
	case rule.Hold == "":
		return errors.New("a fault needs hold: the time for which the alert goes on without data")
	case rule.Steady && rule.Healthy != "":
		return errors.New("a steady fault has no healthy: give it the value 0 for health")
	case rule.Steady && isSelector(fault), recordName.MatchString(fault):
		return nil
	}
	return errors.New("the fault is an expression, so it needs recorded_as: a name with a colon")
}

// current returns a query for the series of a record that its rule still writes. A restarted Prometheus finds the last values of the
// others for 5 minutes, so it would report a fault that ended during the restart. The range allows for rule engines that read the result
// of an earlier evaluation.
func current(record string, interval time.Duration) string {
	const writeDelay = 15 * time.Second
	return fmt.Sprintf("%[1]s and present_over_time(%[1]s[%[2]s])", record, inSeconds(2*interval+writeDelay))
}

// orEnd returns the part of a NAME:lasting rule that records 0 when the fault is over. rule.Healthy uses $held(), which has a result only
// while the last value of NAME:lasting is above 0. So the rule stops recording once it reads its own 0, and a healthy cluster has no such
// series.
func orEnd(rule sourceRule) string {
	return "or 0 * (\n  " + strings.ReplaceAll(strings.TrimSpace(rule.Healthy), "\n", "\n  ") + "\n)"
}

// positive returns a query that gives each series of a fault the value 1. If keepsValue is set, the series keep their own values.
func positive(fault string, keepsValue bool) string {
	if keepsValue {
		return fault
	}
	return "group without () (" + fault + ")"
}

// inSeconds rounds a duration down to whole seconds. The result is at least 1 s, because PromQL refuses 0 as a range.
func inSeconds(d time.Duration) model.Duration {
	return model.Duration(max(d.Truncate(time.Second), time.Second))
}
