package ruletests

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql/parser"
)

// Raise these limits only to report a fault that was silent. A split into more rules does not help to meet them.
const (
	maxOperatorsOfAlert = 260 // binary operators in one alert with its recording rules
	// The list of problems, the guests with an alert, and the name that a disk had at the start of its alert.
	maxAlertsReaders = 3
)

// With -v, it prints the figures of each alert.
func TestRulesArePlain(t *testing.T) {
	var largest, alertsReaders int
	var table strings.Builder
	for _, r := range ruleGraph(t) {
		if r.readsAlerts {
			alertsReaders++
		}
		if r.Alert == "" {
			continue
		}

		total := r.operators
		for n := range r.below() {
			total += n.operators
		}
		largest = max(largest, total)
		fmt.Fprintf(&table, "%-22s %-36s %5d %5d\n", r.file, r.Alert, r.operators, total)
	}
	t.Logf("operators of each alert, and the same with its recording rules:\n%s", &table)

	check := func(what string, have, limit int, advice string) {
		t.Logf("%s: %d", what, have)
		if have > limit {
			t.Errorf("%s: %d is above the limit of %d: %s", what, have, limit, advice)
		}
	}
	check("rules that read ALERTS or ALERTS_FOR_STATE", alertsReaders, maxAlertsReaders, "read the fault, or use an inhibition")
	check("operators of the largest alert", largest, maxOperatorsOfAlert, "let the exporter report the fact")
}

// State that a person writes by hand has been wrong after restarts, and on vmalert.
func TestOnlyTheGeneratedHoldReadsItself(t *testing.T) {
	byHand := regexp.MustCompile(`(record|recorded_as): \S+:(lasting|long)\b`)
	for _, name := range filesNamed(t, "../../../alerts/source/*.yaml") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if found := byHand.Find(text); found != nil {
			t.Errorf("%s has %q: give the alert a fault, and the generator writes that rule", name, found)
		}
	}

	graph := ruleGraph(t)
	for _, r := range graph {
		if strings.HasSuffix(r.Record, ":lasting") {
			r.records = nil
		}
	}
	for _, r := range graph {
		if r.below()[r] {
			t.Errorf("%s: %s reads itself: use fault and hold, or $last_known", r.file, r.Record)
		}
	}
}

// Prometheus decodes each sample of a range. A day of one series has 17,280 samples in a group of 5 s.
func TestFastRulesReadNoLongRange(t *testing.T) {
	const (
		fast    = 15 * time.Second
		longest = 5 * time.Hour
	)
	for _, r := range ruleGraph(t) {
		if r.interval > fast {
			continue
		}
		parser.Inspect(r.tree, func(n parser.Node, path []parser.Node) error {
			s, isSelector := n.(*parser.VectorSelector)
			if !isSelector {
				return nil
			}
			reach := s.OriginalOffset
			for _, outer := range path {
				switch outer := outer.(type) {
				case *parser.MatrixSelector:
					reach += outer.Range
				case *parser.SubqueryExpr:
					reach += outer.Range + outer.OriginalOffset
				}
			}
			if reach > longest {
				t.Errorf("%s: %s reads %s of %s every %s: use $last_known, or a slower group", r.file, r.name(), reach, s.Name, r.interval)
			}
			return nil
		})
	}
}

// A rule that hides a fault because of another one restarts its "for", and hides the fault from each view. An inhibition only holds
// back the message.
func TestRulesDoNotHideBehindOtherSubjects(t *testing.T) {
	const (
		isEvidence = "hides no alert: it delays a conclusion whose values are old"
		isCause    = "is about which cause explains a fault, for an inhibition"
	)
	allowed := map[string]string{
		"quorate:guest_runs": isEvidence,
		"quorate:guest_lost": "is read by no alert",
		"quorate:guest_down": "goes on for a guest without a status, unless the tracker has seen it run since",

		"quorate:ceph_daemons_away:seen": isCause,
		"CephOSDDiskLost":                isCause,

		// These count over 10 or 15 minutes, so an inhibition would end long before them.
		"quorate:link_flapping:seen": "does not count the drops of an outage",
		"CorosyncTokenLosses":        "does not count the losses of an outage",

		// An inhibition would also hide a failure of Ceph that has begun before the outage.
		"quorate:outage:ceph_worked": "keeps CephMonitorsUnreachable and CephPGsInactive from beginning while the nodes reset themselves",
	}

	graph := ruleGraph(t)
	witnesses := witnessStates(t)
	used := map[string]bool{}
	for _, r := range graph {
		for _, other := range r.hiddenBy() {
			// These say whose word counts, and which node a target is.
			isShared := slices.Contains(witnesses, other.Record) || other.Record == "quorate:instance_node" || other.Record == "quorate:standalone"
			isForViews := r.file == "problems.yaml" || r.file == "guests-off.yaml" || r.file == "history.yaml" || r.file == "starts.yaml"
			if other.subject() == r.subject() || isShared || isForViews {
				continue
			}
			used[r.name()] = true
			if allowed[r.name()] == "" {
				t.Errorf("%s: %s has %s after an unless: use an inhibition", r.file, r.name(), other.Record)
			}
		}
	}

	for name := range allowed {
		if !used[name] {
			t.Errorf("%s no longer needs its exception: remove it from this test", name)
		}
	}
}

// hiddenBy returns the recording rules on the right side of each unless.
func (r *ruleNode) hiddenBy() (all []*ruleNode) {
	parser.Inspect(r.tree, func(n parser.Node, _ []parser.Node) error {
		if b, is := n.(*parser.BinaryExpr); is && b.Op == parser.LUNLESS {
			var right ruleNode
			right.read(b.RHS, r.records)
			all = append(all, right.records...)
		}
		return nil
	})
	return all
}
