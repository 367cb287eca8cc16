package drill

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A fakePager is Prometheus and Alertmanager. NodeDown fires when pve3 has been offline for 2 minutes.
type fakePager struct {
	w           *guestLab
	gone        time.Time
	noRule      bool
	orderly     bool // NodeAway fires instead, at once
	silenced    bool
	noAddress   bool // its receiver has no address
	down        bool // Alertmanager is
	alsoFires   string
	clusters    []string // that Prometheus knows by name
	fired       bool
	neverPasses bool // what fires does not come to Alertmanager
}

func (p *fakePager) fires() bool {
	if p.w.Fake.Hears(1, 3) {
		p.gone = time.Time{}
	} else if p.gone.IsZero() {
		p.gone = p.w.Fake.Now()
	}
	fires := !p.gone.IsZero() && p.w.Fake.Now().Sub(p.gone) > 2*time.Minute || !p.gone.IsZero() && p.orderly
	p.fired = p.fired || fires
	return fires
}

func (p *fakePager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	fires := p.fires()
	reply := func(v any) { _ = json.NewEncoder(w).Encode(v) }
	if strings.HasPrefix(r.URL.Path, "/api/v2/") && p.down {
		http.Error(w, "gone", http.StatusBadGateway)
		return
	}
	switch r.URL.Path {
	case "/api/v1/rules":
		rules := []any{object{"name": "HAServiceError", "state": "inactive", "health": "ok"}, object{"name": "NodeAway", "state": "inactive", "health": "ok"}}
		if !p.noRule {
			rules = append(rules, object{"name": "NodeDown", "state": map[bool]string{true: "firing", false: "inactive"}[fires], "health": "ok", "duration": 120})
		}
		for _, rule := range rules {
			rule.(object)["type"] = "alerting"
		}
		reply(object{"data": object{"groups": []any{object{"rules": rules}}}})
	case "/api/v1/label/cluster/values":
		reply(object{"data": p.clusters})
	case "/api/v1/query":
		result := []any{}
		if p.fired {
			result = append(result, object{"metric": object{}, "value": []any{1, "3"}})
		}
		reply(object{"data": object{"resultType": "vector", "result": result}})
	case "/api/v2/alerts":
		alerts := []any{}
		if fires && p.orderly {
			alerts = append(alerts, object{"labels": object{"alertname": "NodeAway", "cluster": strings.Join(p.clusters, ""), "node": "pve3", "severity": "info"}, "status": object{"state": "active"}})
		} else if fires && !p.neverPasses {
			status := object{"state": "active", "silencedBy": []string{}, "inhibitedBy": []string{}}
			if p.silenced {
				status = object{"state": "suppressed", "silencedBy": []string{"7c1f"}}
			}
			for _, name := range strings.Fields("NodeDown " + p.alsoFires) {
				alerts = append(alerts, object{"labels": object{"alertname": name, "cluster": strings.Join(p.clusters, ""), "node": "pve3", "severity": "critical"}, "status": status, "receivers": []any{object{"name": "page"}}})
			}
		}
		reply(alerts)
	case "/api/v2/status":
		way := "webhook_configs: [{url: http://127.0.0.1:1}]"
		if p.noAddress {
			way = ""
		}
		reply(object{"config": object{"original": "receivers:\n- name: page\n  " + way + "\n- name: other\n"}})
	default:
		http.NotFound(w, r)
	}
}

func (p *fakePager) start(t *testing.T) *prom.Client {
	t.Helper()
	s := httptest.NewServer(p)
	t.Cleanup(s.Close)
	return &prom.Client{Prometheus: s.URL, Alertmanager: s.URL, HTTPClient: s.Client()}
}

func TestGoldenPath(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		w, _ := newDrillLab(t, v, 6*time.Minute)
		p := &fakePager{w: w, clusters: []string{"pve"}}
		r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Golden: true, Pager: p.start(t)}))
		if err != nil {
			t.Fatal(err)
		}
		text := r.Text()
		t.Logf("\n%s", text)
		if !r.OK() || r.Same == nil || !*r.Same || r.Move == nil || !r.Move.Moved || r.Move.Source == "pve3" || r.Move.Way != migrate.MoveLive {
			t.Errorf("%+v", *r)
		}
		if len(r.Alerts) != 1 || !r.Alerts[0].Expected || r.Alerts[0].Ended == nil || *r.Alerts[0].Active < 120 || *r.Alerts[0].Ended < *r.Alerts[0].Active {
			t.Errorf("alerts: %+v", r.Alerts)
		}
		var page bytes.Buffer
		if err := r.WriteHTML(&page); err != nil || !strings.Contains(page.String(), "Passed: loss of pve3") || strings.Contains(page.String(), "ZgotmplZ") {
			t.Errorf("page: %v\n%s", err, page.String())
		}
		if dir := os.Getenv("QUORATE_PICTURES"); dir != "" {
			if err := os.WriteFile(filepath.Join(dir, "drill.html"), page.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if at, _ := w.Fake.GuestNode(102); at != "" {
			t.Errorf("the drill's guest is left on %s", at)
		}
	}
}

func TestDrillFailsIfTheAlertIsNotSent(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name  string
		harm  func(*fakePager)
		after string // an event; then the fault starts
		want  string
	}{
		{"silenced", func(p *fakePager) { p.silenced = true }, "", "suppressed by silence 7c1f"},
		{"a receiver without an address", func(p *fakePager) { p.noAddress = true }, "", "receiver page, which has no address"},
		{"Alertmanager stops during the drill", func(p *fakePager) { p.down = true }, "power off the node", "the alert did not reach a receiver: Alertmanager: "},
		{"Prometheus cannot reach Alertmanager", func(p *fakePager) { p.neverPasses = true }, "", "Alertmanager has not received it"},
		{"the rule is removed during the drill", func(p *fakePager) { p.noRule, p.neverPasses = true, true }, "power off the node", "Prometheus has no rule NodeDown"},
		{"another critical alert", func(p *fakePager) { p.alsoFires = "HAServiceError" }, "", "the critical alert HAServiceError fired too"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, _ := newDrillLab(t, pvesim.V93, time.Minute)
			p := &fakePager{w: w}
			if tt.after == "" {
				tt.harm(p)
			} else {
				w.OnEvent(tt.after, func() { tt.harm(p) })
			}
			r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayPowerOff, Pager: p.start(t)}))
			if err != nil {
				t.Fatal(err)
			}
			if r.OK() || !strings.Contains(strings.Join(r.Failed, "\n"), tt.want) {
				t.Errorf("failed: %q, want %q", r.Failed, tt.want)
			}
		})
	}
}

func TestDrillOfANodeThatIsBackBeforeTheAlert(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, 30*time.Second)
	p := &fakePager{w: w}
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Pager: p.start(t)}))
	if err != nil {
		t.Fatal(err)
	}
	if text := r.Text(); !r.OK() || !strings.Contains(text, "NodeDown fires only if a node is offline for 2m") {
		t.Errorf("%v\n%s", r.Failed, text)
	}
}

func TestDrillIsRefusedIfTheAlertCannotBeSent(t *testing.T) {
	for want, broken := range map[string]*fakePager{
		"Prometheus has no rule NodeDown": {noRule: true},
		"502 Bad Gateway":                 {down: true},
		"not to lab1":                     {clusters: []string{"home", "office"}},
	} {
		w, _ := newDrillLab(t, pvesim.V93, time.Minute)
		broken.w = w
		_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Pager: broken.start(t)}))
		if err == nil || !strings.Contains(err.Error(), want) || !w.Fake.Hears(1, 3) {
			t.Errorf("%v; want %q, and pve3 alive", err, want)
		}
	}
}

func TestDrillLeavesOutTheHeartbeat(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	p := &fakePager{w: w, alsoFires: "Heartbeat"}
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayPowerOff, Pager: p.start(t)}))
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Alerts) != 1 || w.Reported("Heartbeat") {
		t.Errorf("alerts: %+v", r.Alerts)
	}
}
