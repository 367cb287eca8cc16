// Package siteaudit builds an ordinary cluster on the simulator, and checks what `quorate status`, `what-if` and `audit` print for it.
//
// The exporters report only the disks, and the cluster has no pager. The tests of the alerts cover the rest.
package siteaudit

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/audit"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/command/whatif"
	"github.com/quorate/quorate/internal/test/sites"
)

// Check requires that a site is healthy, that it survives the loss of each node, and that the audit finds exactly its true risks.
// It logs what the commands print.
func Check(t *testing.T, s sites.Site) {
	t.Helper()
	c := build(t, s)
	health, err := status.Read(t.Context(), c)
	must(t, err)
	forecast, err := whatif.Run(t.Context(), c, nil)
	must(t, err)
	risks, err := audit.Run(t.Context(), c, health.State())
	must(t, err)
	t.Logf("\n%s\n%s\n%s", health.Text(), forecast.Text(), risks.Text())

	checkStatus(t, health)
	if !forecast.OK() {
		t.Error("what-if: the loss of a node is not tolerated, or that is unknown")
	}
	checkFindings(t, risks.Findings, trueFindings(s.Name))
	for _, what := range slices.Concat(health.NotRead, forecast.NotRead, risks.NotRead) {
		t.Errorf("not read: %s", what)
	}
	if s.Firewall != (len(risks.NotChecked) > 0) {
		t.Errorf("not checked: %q", risks.NotChecked)
	}
}

func checkStatus(t *testing.T, r *status.Report) {
	t.Helper()
	if !r.OK() {
		t.Errorf("status is not OK: %q, %q", r.Problems, r.Unknown)
	}
	for _, p := range r.Risks {
		if p.Code != cluster.GuestsWithoutHA { // each site has some
			t.Errorf("status has a false warning: %s", p.Sentence())
		}
	}
	if len(r.Next) != len(r.Risks) {
		t.Errorf("status has not read all risks: %q", r.Next)
	}
}

func checkFindings(t *testing.T, got []audit.Finding, want []finding) {
	t.Helper()
	got = slices.Clone(got)
	for _, w := range want {
		for _, subject := range strings.Split(w.subjects, " ") {
			i := slices.IndexFunc(got, func(f audit.Finding) bool { return f.Name == w.name && f.Subject == subject })
			if i < 0 {
				t.Errorf("audit does not find %s %s, although %s", w.name, subject, w.why)
				continue
			}
			got = slices.Delete(got, i, i+1)
		}
	}
	for _, f := range got {
		t.Errorf("audit has a false or repeated finding: %s %s: %s", f.Name, f.Subject, f.Found)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
