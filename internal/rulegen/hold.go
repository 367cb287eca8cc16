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

// whileMonitored ends the alerts of a cluster whose targets were removed.
const whileMonitored = `on (cluster) up{job="proxmox"}`

var (
	recordName = lazyregexp.New(`^\w+(?::\w+)+$`)
	selector   = lazyregexp.New(`^[\w:]+(?:` + matcherList + `)?$`)
)

// A hold has the rules that keep an alert firing while its data is missing. Their expressions still have calls of macros.
type hold struct {
	records []alerts.Rule
	held    string // the subjects whose last known state is the fault
	firing  string // the subjects of the alert
}

// holdOf returns the rules for an alert with a fault. wait is its "for".
//
// Prometheus counts "for" also while an alert only reads an old value. But most faults are normal for a moment, and the data can end
// just then. So a series :lasting gets a fault only when that has lasted for the whole wait, and a 0 at its end. Without data, the alert
// reads the last value of that series.
func holdOf(rule sourceRule, wait time.Duration) (hold, error) {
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

	if rule.Steady {
		h.held = fmt.Sprintf("($last_known(%s, %s) > 0)", fault, rule.Hold)
		h.firing = fmt.Sprintf("$held() and %s", while)
		return h, nil
	}

	lasting := strings.TrimSuffix(fault, ":seen") + ":lasting"
	h.held = fmt.Sprintf("($last_known(%s, %s) > 0)", lasting, rule.Hold)
	withoutData := "$held()"
	if !rule.KeepsValue && strings.Contains(rule.Title+rule.Description, "$value") {
		withoutData = "0 * $held()" // the text must not give an old number as the present one
	}

	if rule.Healthy == "" {
		h.records = append(h.records, alerts.Rule{Record: lasting, Expr: lastingState(fault, wait)})
		h.firing = fmt.Sprintf("%s > 0\nor %s and %s", fault, withoutData, while)
	} else {
		h.records = append(h.records, alerts.Rule{Record: lasting, Expr: lastingFault(fault, rule.Healthy, wait)})
		h.firing = fmt.Sprintf("%s\nor %s and %s", fault, withoutData, while)
	}
	return h, nil
}

func checkHold(rule sourceRule, fault string) error {
	switch {
	case rule.Hold == "":
		return errors.New("a fault needs hold: the time for which the alert goes on without data")
	case rule.Steady && rule.Healthy != "":
		return errors.New("a steady fault has no healthy: give it the value 0 for health")
	case rule.Steady && selector.MatchString(fault), recordName.MatchString(fault):
		return nil
	}
	return errors.New("the fault is an expression, so it needs recorded_as: a name with a colon")
}

// lastingState is for a series that is above 0 for the fault, and 0 for health.
func lastingState(state string, wait time.Duration) string {
	return fmt.Sprintf("min_over_time(%[1]s[%[2]s]) == 0\nor %[1]s and %[1]s offset %[2]s > 0", state, inSeconds(wait))
}

// lastingFault is for a series that exists only during the fault. healthy reads $held(), so the rule reads itself. It writes a 0 only
// until it finds that 0, and a healthy cluster has no such series.
func lastingFault(fault, healthy string, wait time.Duration) string {
	return fmt.Sprintf("%[1]s and %[1]s offset %[2]s and %[1]s offset %[3]s\nor 0 * (\n  %[4]s\n) unless %[1]s",
		fault, inSeconds(wait/2), inSeconds(wait), strings.ReplaceAll(strings.TrimSpace(healthy), "\n", "\n  "))
}

// inSeconds returns a duration that is valid as a range and as an offset, which 0 is not.
func inSeconds(d time.Duration) model.Duration {
	return model.Duration(max(d.Truncate(time.Second), time.Second))
}
