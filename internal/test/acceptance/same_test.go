package acceptance

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/text/human"
)

var (
	itemForm = regexp.MustCompile(`<li class="(?:critical|warning|info)[^"]*">(.*)\n<small>`)
	tileForm = regexp.MustCompile(`<h2>(.*?)</h2><p>(.*?)</p><small>(.*?)</small>`)
	codeForm = regexp.MustCompile(`</?code>`)
)

// shownPage is what the page at / says.
type shownPage struct {
	problems []string
	parts    map[string]string // what it says of each subject
}

func (x *exporter) home() (p shownPage, err error) {
	resp, err := http.Get(x.url + "/")
	if err != nil {
		return p, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	for _, m := range itemForm.FindAllStringSubmatch(string(text), -1) {
		p.problems = append(p.problems, html.UnescapeString(codeForm.ReplaceAllString(m[1], "`")))
	}
	p.parts = map[string]string{}
	for _, m := range tileForm.FindAllStringSubmatch(string(text), -1) {
		p.parts[m[1]] = html.UnescapeString(m[2] + ": " + m[3])
	}
	return p, err
}

// A toldStatus is what `quorate status -o json` and the page have in common.
type toldStatus struct {
	Problems []string
	Votes    *struct{ Present, Expected, Majority int }
	HA       *struct {
		Services int
		Arming   string
		Amiss    []string
	}
	Ceph *struct {
		Health       string
		OSDs, OSDsUp int
	}
	Losses []struct {
		Node     string
		Bearable bool
	}
}

func (s toldStatus) parts() map[string]string {
	all := map[string]string{}
	if s.Votes != nil {
		all["Quorum"] = fmt.Sprintf("yes: %d of %d votes, needs %d", s.Votes.Present, s.Votes.Expected, s.Votes.Majority)
	}
	if s.HA != nil {
		all["HA"] = fmt.Sprintf("%d of %d: as requested, %s", s.HA.Services-len(s.HA.Amiss), s.HA.Services, s.HA.Arming)
	}
	if s.Ceph != nil {
		all["Ceph"] = fmt.Sprintf("%s: %d of %d OSDs up", s.Ceph.Health, s.Ceph.OSDsUp, s.Ceph.OSDs)
	}
	if len(s.Losses) > 0 {
		var no []string
		for _, l := range s.Losses {
			if !l.Bearable {
				no = append(no, l.Node)
			}
		}
		all["Node loss"] = "survives: the loss of any one node"
		if len(no) > 0 {
			all["Node loss"] = "at risk: needs " + human.ShortList(no)
		}
	}
	return all
}

// tellsTheSame returns when the page and `quorate status` say the same, and have problems if and only if the lab has a fault.
func (x *exporter) tellsTheSame(t *testing.T, file, state string) {
	t.Helper()
	polling.Eventually(t, func() error {
		out, failed := operates(t, x.lab, x.node, "status", "-f", file, "--state-dir", state, "--accept-new-host-keys", "-o", "json")
		var s toldStatus
		if err := json.Unmarshal([]byte(out), &s); err != nil {
			return fmt.Errorf("%w: %w", err, failed)
		}
		p, err := x.home()
		if err != nil {
			return err
		}
		s.Problems = slices.DeleteFunc(s.Problems, func(p string) bool {
			return strings.Contains(p, "still runs, but has no quorum") // the API of a lost node answers in a lab
		})
		if !slices.Equal(s.Problems, p.problems) {
			return fmt.Errorf("the problems are %q for quorate status, and %q on the page", s.Problems, p.problems)
		}
		if faults := x.lab.Active(); (len(faults) > 0) != (len(p.problems) > 0) {
			return fmt.Errorf("the problems are %q, and the faults %v", p.problems, faults)
		}
		for title, says := range s.parts() {
			if p.parts[title] != says {
				return fmt.Errorf("%s: quorate status says %q, and the page %q", title, says, p.parts[title])
			}
		}
		return nil
	})
}

func TestLabThePageAndStatusTellTheSame(t *testing.T) {
	lab.Soak(t)
	t.Parallel()
	l := newLab(t, lab.Options{Nodes: 3, PVE: true, HAPace: rulePace}) // its Proxmox VE does not know the lab's Ceph
	x := startExporters(t, l, l.ExporterArgs()...)[0]
	file, state := clusterFile(t), t.TempDir()
	for _, fault := range []string{"", "ha-error 103", "ha-maintenance 2", "node-down 3"} {
		if words := strings.Fields(fault); fault != "" {
			if err := l.Inject(t.Context(), words[0], words[1:]...); err != nil {
				t.Fatal(err)
			}
		}
		t.Run("with "+fault, func(t *testing.T) { x.tellsTheSame(t, file, state) })
		if err := l.Heal(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}
