package statuspage_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/command/whatif"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// answer returns what a command on the same machine gets.
func (s *site) answer(lose ...string) (a nodestatus.Answer) {
	s.t.Helper()
	request := httptest.NewRequestWithContext(s.t.Context(), http.MethodGet, nodestatus.Path+"?"+url.Values{nodestatus.LoseParameter: lose}.Encode(), nil)
	request.RemoteAddr = "127.0.0.1:1"
	response := httptest.NewRecorder()
	s.pages.ServeHTTP(response, request)
	s.must(json.Unmarshal(response.Body.Bytes(), &a))
	return a
}

func (s *site) wantStatus(isOK bool, parts ...string) {
	s.t.Helper()
	r := status.OfTokenExporter(s.answer(), "hq", "quorate@hq")
	if r.OK() != isOK {
		s.t.Errorf("OK is %t:\n%s", r.OK(), r.Text())
	}
	wantParts(s.t, r.Text(), parts...)
}

func (s *site) whatIf(names string) string {
	r, err := whatif.OfExporter(s.answer(strings.Split(names, " ")...), "hq", strings.Fields(names))
	if err != nil {
		return fmt.Sprint("error: ", err)
	}
	return r.Text()
}

func TestStatusHasTheVerdictOfThePage(t *testing.T) {
	testkit.Slow(t)
	shape{nodes: 3, guests: 6}.play(t, func(s *site) {
		s.run(3 * time.Minute)
		s.wantStatus(true, "Cluster hq: healthy (", "quorate@hq, which reads the API")

		broken := s.answer()
		broken.Monitoring = "Prometheus does not answer."
		if r := status.OfTokenExporter(broken, "hq", "quorate@hq"); r.OK() || !strings.HasPrefix(r.Text(), "MONITORING BROKEN; Cluster hq: healthy") {
			t.Errorf("with a broken Prometheus:\n%s", r.Text())
		}

		accept := s.Inject(pvesim.Rule{Path: "/cluster/*", Status: http.StatusUnauthorized})
		s.run(time.Minute)
		s.wantStatus(false, "Cluster hq: NOT MONITORED", "token of the exporter is rejected")
		accept()
		s.run(time.Minute)

		s.must(s.SetNodeDown(3, true))
		s.run(time.Minute)
		s.wantStatus(false, "Cluster hq: NOT HEALTHY", "pve3 is offline")
		wantParts(t, s.whatIf("pve3"), "error: pve3 is offline already")
		wantParts(t, s.whatIf("pve2"), "If pve2 fails: the cluster does NOT survive")

		s.loseQuorum()
		s.wantStatus(false, "Cluster hq: NOT HEALTHY", "no node answers")
		wantParts(t, s.whatIf(""), "error: there is no forecast")
	})
}

func TestAGapIsNoAllClear(t *testing.T) {
	r := status.OfTokenExporter(nodestatus.Answer{Gaps: []string{"the exporter has just started"}}, "hq", "quorate@hq")
	if r.OK() || strings.Contains(r.Text(), "healthy") || !strings.Contains(r.Text(), "? unknown: the exporter has just started") {
		t.Errorf("OK is %t:\n%s", r.OK(), r.Text())
	}
}

func TestWhatIfHasTheForecastOfThePage(t *testing.T) {
	shape{nodes: 3, guests: 6}.play(t, func(s *site) {
		wantParts(t, s.whatIf(""), "If pve1 fails: the cluster survives", "If pve3 fails: the cluster survives")
		wantParts(t, s.whatIf("pve3"), "the cluster survives", "starts on pve", "stays off: it is not under HA", "all data stays available")
		wantParts(t, s.whatIf("pve3"), "not read: a change of an HA guest in the last ")
		wantParts(t, s.whatIf("osd.0"), "If osd.0 fails: the cluster survives")
		wantParts(t, s.whatIf("pve3 osd.0"), "fail together: unknown", "--host NODE asks Ceph")
		wantParts(t, s.whatIf("pve2 pve3"), "fail together: the cluster does NOT survive")
		wantParts(t, s.whatIf("pve4"), "error: ", "pve4", "pve1, pve2, pve3")
		wantParts(t, s.whatIf("osd.99"), "error: osd.99 does not exist")
	})
}

func TestStatusFollowsTheSpareNodes(t *testing.T) {
	testkit.Slow(t)
	declare := func(s *site) { s.normal.SpareNodes = []normal.Selector{{Kind: normal.Nodes, Name: "pve5", Line: 1}} }
	shape{nodes: 5, guests: 4, prepare: declare}.play(t, func(s *site) {
		s.RunCommand(5, "systemctl poweroff", "")
		s.run(3 * time.Minute)
		r := status.OfTokenExporter(s.answer(), "hq", "quorate@hq")
		wantParts(t, r.Text(), "pve5  shut down, as the alerts file allows")
		if strings.Contains(strings.Join(append(r.Problems, r.Unknown...), " "), "pve5") {
			t.Errorf("the spare is a problem:\n%s", r.Text())
		}
	})
}

// Scripts check the exit code before they take a node down.
func TestStatusFailsUnlessTheLossOfEachNodeIsSurvived(t *testing.T) {
	testkit.Slow(t)
	shape{nodes: 3, guests: 6}.play(t, func(s *site) {
		s.AddNodeAffinity("pin", map[string]int{"pve2": 0}, true, "vm:101")
		s.run(4 * time.Minute)
		s.wantStatus(false, "healthy, but the loss of a node is a risk")

		s.Inject(pvesim.Rule{Path: "/cluster/ha/rules", Status: http.StatusInternalServerError})
		s.run(4 * time.Minute)
		s.wantStatus(false, "healthy, but it is unknown whether it survives")
		unknown := status.OfTokenExporter(s.answer(), "hq", "quorate@hq").Unknown
		wantParts(t, fmt.Sprint(unknown), "whether the cluster survives the loss of a node: the configuration of the HA guests was not read")
	})
}
