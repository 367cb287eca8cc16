package ruletests

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// exprOf returns the expression of an alert or a recording rule.
func exprOf(t *testing.T, name string) string {
	t.Helper()
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			if r.Alert == name || r.Record == name {
				return r.Expr
			}
		}
	}
	t.Fatalf("there is no rule %s", name)
	return ""
}

// checkPatterns returns the patterns for the codes of health checks that an expression has with an operator such as !~.
func checkPatterns(expr, operator string) (all []string) {
	for _, m := range regexp.MustCompile(`\bname(?:`+operator+`)"([A-Z(][A-Z_|().*+?\[\]-]{4,})"`).FindAllStringSubmatch(expr, -1) {
		all = append(all, m[1])
	}
	return all
}

func matchesCheck(patterns []string, code string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return regexp.MustCompile("^(?:" + p + ")$").MatchString(code) })
}

func TestTheRulesLeaveOutTheHealthChecksThatHaveAnAlert(t *testing.T) {
	noWarning := checkPatterns(exprOf(t, "quorate:ceph_warning"), "!~")
	noError := checkPatterns(exprOf(t, "quorate:ceph_error"), "!~")
	aboutKeys := checkPatterns(exprOf(t, "CephKeysInsecure"), "=~")
	for _, row := range cephhealth.Checks() {
		if leftOut := matchesCheck(noWarning, row.Code); leftOut != (row.Alert != "") {
			t.Errorf("%s: the table has the alert %q; CephHealthWarning leaves it out: %t", row.Code, row.Alert, leftOut)
		}
		if row.Alert == "" && matchesCheck(noError, row.Code) {
			t.Errorf("%s has no alert as an error", row.Code)
		}
		if matchesCheck(aboutKeys, row.Code) != row.KeyType {
			t.Errorf("%s: CephKeysInsecure and the table differ", row.Code)
		}
		if row.Alert != "" {
			exprOf(t, row.Alert)
		}
	}
}

func TestTheRulesNameOnlyHealthChecksOfTheTable(t *testing.T) {
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			for _, pattern := range checkPatterns(r.Expr, "=|=~|!=|!~") {
				parts := []string{pattern}
				if !strings.Contains(pattern, "(") {
					parts = strings.Split(pattern, "|")
				}
				for _, part := range parts {
					if !slices.ContainsFunc(cephhealth.Checks(), func(c cephhealth.Check) bool { return matchesCheck([]string{part}, c.Code) }) {
						t.Errorf("%s%s: the table has no health check %s", r.Alert, r.Record, part)
					}
				}
			}
		}
	}
}

func TestTheRulesReadTheOSDFlagsOfTheTable(t *testing.T) {
	read := exprOf(t, "cluster:ceph_osd_flag:max")
	ignored := regexp.MustCompile(`flag!~"([^"]+)"`).FindStringSubmatch(exprOf(t, "quorate:ceph_flag"))[1]
	for _, f := range cephhealth.Flags() {
		label := strings.ReplaceAll(f.Name, "-", "_")
		if strings.Contains(read, "ceph_osd_flag_"+label+"{") != f.HasMetric {
			t.Errorf("%s: the rules and the table differ in whether it has a metric", f.Name)
		}
		if f.HasMetric && slices.Contains(strings.Split(ignored, "|"), label) != (f.Effect == cephhealth.PostponesWork) {
			t.Errorf("%s: CephFlagsLeftSet must ignore the flags that only postpone work, and no others", f.Name)
		}
	}
}
