package prom

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

const fromPrometheus = `{"status":"success","data":{"resultType":"vector","result":[
	{"metric":{"part":"problem","alertname":"NodeDown","severity":"critical","node":"pve3","what":"pve3"},"value":[1,"1000"]},
	{"metric":{"part":"lost","node":"pve3"},"value":[1,"1000"]},
	{"metric":{"part":"firing","alertname":"NodeDown","severity":"critical","node":"pve3"},"value":[1,"1"]},
	{"metric":{"part":"problem","alertname":"NewAlert","severity":"warning","id":"lxc/7","name":"dns","what":"7 dns"},"value":[1,"1100"]},
	{"metric":{"part":"guest","id":"qemu/104","name":"db","node":"pve3"},"value":[1,"1000"]},
	{"metric":{"part":"shutdown"},"value":[1,"900"]}]}}`

const fromAlertmanager = `[
	{"labels":{"alertname":"NodeDown","severity":"critical","node":"pve3","cluster":"home"},"startsAt":"1970-01-01T00:18:40Z",
	 "annotations":{"summary":"Node pve3 is down (home)"},"status":{"silencedBy":["a"]}},
	{"labels":{"alertname":"CephMonDown","severity":"warning","ceph_daemon":"mon.pve3"},"startsAt":"1970-01-01T00:20:00Z",
	 "annotations":{"summary":"A monitor is down"},"status":{"inhibitedBy":["b"]}},
	{"labels":{"alertname":"Heartbeat","severity":"info"}},
	{"labels":{"alertname":"GuestAffected","severity":"critical","subject":"guests","id":"qemu/100"}},
	{"labels":{"alertname":"PagerTest","severity":"critical"}}]`

// pagerWith returns a pager with two answers. An empty one stands for a program that does not run.
func pagerWith(prometheus, alertmanager string) Client {
	texts := answers{"prometheus": prometheus, "alertmanager": alertmanager}
	return Client{Prometheus: "prometheus", Alertmanager: "http://alertmanager", HTTPClient: &http.Client{Transport: texts}}
}

// answers is a transport with one answer for each host.
type answers map[string]string

func (a answers) RoundTrip(r *http.Request) (*http.Response, error) {
	if a[r.URL.Host] == "" {
		return nil, syscall.ECONNREFUSED
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(a[r.URL.Host]))}, nil
}

func TestAlertsHaveTheStartFromPrometheusAndTheSilenceFromAlertmanager(t *testing.T) {
	got, err := pagerWith(fromPrometheus, fromAlertmanager).Problems(t.Context(), "home")
	want := &cluster.AlertState{
		Absences: []cluster.Absence{{Node: "pve3", Start: time.Unix(1000, 0)}},
		Alerts: []cluster.Alert{
			{Code: "NodeDown", Severity: "critical", Node: "pve3", Summary: "Node pve3 is down", Since: time.Unix(1000, 0), Firing: true, Silenced: true},
			{Code: "NewAlert", Severity: "warning", Guest: cluster.Guest{ID: "ct:7", Name: "dns"}, Summary: "NewAlert", Since: time.Unix(1100, 0), OnlySeen: true},
			{Code: "CephMonDown", Severity: "warning", Daemon: "mon.pve3", Summary: "A monitor is down", Since: time.Unix(1200, 0), OnlySeen: true, Firing: true, Inhibited: true},
		},
		Lost:     []cluster.LastSeen{{VMID: 104, Kind: "qemu", Name: "db", Ran: true}},
		Shutdown: time.Unix(900, 0),
	}
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Error(err, d)
	}
}

func TestANetworkThatIsDownHasItsBestKnownCause(t *testing.T) {
	const down = `[{"labels":{"alertname":"CephNetworkDown","severity":"critical","node":"pve2","network":"ceph-public"},
		"annotations":{"summary":"The Ceph network of pve2 is down: a text that is not read"}}]`
	row := func(part, node, text, value string) string {
		return fmt.Sprintf(`{"metric":{"part":%q,"node":%q,"network":"ceph-public","text":%q},"value":[1,%q]}`, part, node, text, value)
	}
	badPath := row("bad path", "pve2", "", "1")
	for want, rows := range map[string][]string{
		"":                      {row("bad path", "pve3", "", "1")},
		"no other node answers": {badPath},
		"it loses full-size packets, so an MTU is wrong": {row("small only", "pve2", "", "2"), badPath},
		"eno2 has no carrier":                            {badPath, row("port fault", "pve2", "eno2 has no carrier", "1000"), row("port fault", "pve2", "old", "900")},
	} {
		answer := `{"status":"success","data":{"resultType":"vector","result":[` + strings.Join(rows, ",") + `]}}`
		p, err := pagerWith(answer, down).Problems(t.Context(), "")
		if err != nil || len(p.Alerts) != 1 || p.Alerts[0].Reason != want {
			t.Errorf("got %+v, %v; want the reason %q", p, err, want)
		}
	}
}

func TestANetworkThatWorksAgainIsNotCalledDown(t *testing.T) {
	const down = `[{"labels":{"alertname":"CephNetworkDown","severity":"critical","node":"pve2","network":"ceph-public"},
		"annotations":{"summary":"The Ceph network of pve2 is down"}}]`
	for node, want := range map[string]string{
		"pve1": "The Ceph network of pve2 is down",
		"pve2": "the Ceph network of pve2 works again, and its alert ends within 2 minutes",
	} {
		row := fmt.Sprintf(`{"metric":{"part":"works","node":%q,"network":"ceph-public"},"value":[1,"1"]}`, node)
		p, err := pagerWith(`{"status":"success","data":{"resultType":"vector","result":[`+row+`]}}`, down).Problems(t.Context(), "")
		if err != nil || len(p.Alerts) != 1 || p.Alerts[0].Summary != want {
			t.Errorf("it works on %s: got %+v, %v; want %q", node, p, err, want)
		}
	}
}

func TestAnAnswerThatIsNoListOfAlertsIsAnError(t *testing.T) {
	for _, text := range []string{"<html>", "{}", `{"status":"error"}`, fromPrometheus[:200]} {
		if p, err := pagerWith(text, "[]").Problems(t.Context(), ""); err == nil {
			t.Errorf("%.30q: got %+v", text, p)
		}
	}
}

func TestFinder(t *testing.T) {
	installed := func(prometheus, alertmanager string) *Finder {
		return &Finder{Local: pagerWith(prometheus, alertmanager), Expected: func() bool { return true }}
	}
	works := func() *Finder { return installed(fromPrometheus, fromAlertmanager) }
	none := func() *Finder { return &Finder{Local: pagerWith("", "")} }
	for _, tt := range []struct {
		name      string
		own, peer *Finder // peer is nil if its exporter does not run
		scraped   bool    // by the other node
		want      string
	}{
		{"on this node", works(), none(), false, `3 alerts from ""`},
		{"on another node", none(), works(), false, `3 alerts from "pve2"`},
		{"nowhere", none(), none(), false, "none"},
		{"a node without an exporter", none(), nil, false, "none"},
		{"a Prometheus without Alertmanager that is no pager", &Finder{Local: pagerWith(fromPrometheus, "")}, nil, false, `2 alerts from ""`},
		{"the own one is broken", installed("", ""), works(), false, `3 alerts from "pve2"`},
		{"the own Alertmanager is broken", installed(fromPrometheus, ""), works(), false, `3 alerts from "pve2"`},
		{"the only Alertmanager is broken", installed(fromPrometheus, ""), none(), false,
			`2 alerts from ""Alertmanager does not answer: connection refused`},
		{"the only one is broken", none(), installed("", ""), false, "pve2: its Prometheus does not answer: connection refused"},
		{"the exporter beside the only one does not run", none(), nil, true, "pve2: its exporter does not answer: no route"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := tt.own
			f.Members = func(context.Context) (pve.Members, error) {
				return pve.Members{Node: "pve1", Nodes: []pve.Member{{Name: "pve1", IP: "own"}, {Name: "pve2", IP: "other"}}}, nil
			}
			f.Get = func(ctx context.Context, ip string) (*http.Response, error) {
				if ip != "other" {
					t.Errorf("asked %s", ip)
				}
				if tt.peer == nil {
					return nil, errors.New("no route")
				}
				w := httptest.NewRecorder()
				Answer(tt.peer.ReadLocal(ctx)).ServeHTTP(w, nil)
				return w.Result(), nil
			}
			f.ScrapedBy("not a node")
			if tt.scraped {
				f.ScrapedBy("other")
			}
			got := "none"
			if p, err := f.Read(t.Context()); err != nil {
				got = err.Error()
			} else if p != nil {
				got = fmt.Sprintf("%d alerts from %q%s", len(p.Alerts), p.Node, p.Broken)
			}
			if got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

func TestALossOfQuorumHasItsStartBeforeItIsAmongTheProblems(t *testing.T) {
	const rows = `{"data":{"resultType":"vector","result":[{"metric":{"part":"outage"},"value":[1,"1000"]}]}}`
	const alerts = `[{"labels":{"alertname":"ClusterQuorumLost","severity":"critical"},"startsAt":"1970-01-01T00:17:07Z"}]`
	got, err := pagerWith(rows, alerts).Problems(t.Context(), "")
	if err != nil || got.Alerts[0].Since.Unix() != 1000 || got.Alerts[0].OnlySeen {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestEachBootOfANodeHasItsOwnTime(t *testing.T) {
	const boot = `"alertname":"NodeRebootedUnexpectedly","node":"pve1","boot":`
	const rows = `{"status":"success","data":{"resultType":"vector","result":[
		{"metric":{"part":"event",` + boot + `"7"},"value":[1,"100"]},
		{"metric":{"part":"event",` + boot + `"8"},"value":[1,"200"]},
		{"metric":{"part":"problem","severity":"warning",` + boot + `"8"},"value":[1,"290"]}]}}`

	got, err := pagerWith(rows, `[{"labels":{"severity":"warning",`+boot+`"7"}}]`).Problems(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	times := map[string]int64{}
	for _, a := range got.Alerts {
		times[a.Object] = a.EventAt.Unix()
	}
	if d := cmp.Diff(map[string]int64{"7": 100, "8": 200}, times); d != "" {
		t.Error(d)
	}
}

// slowAnswers is a transport whose answers take some time.
type slowAnswers struct {
	answers
	delay time.Duration
}

func (a slowAnswers) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-time.After(a.delay):
		return a.answers.RoundTrip(r)
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestASlowPrometheusThatOnceHadNoDataIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		texts := answers{"prometheus": `{"status":"success","data":{"resultType":"vector","result":[]}}`}
		own := Client{Prometheus: "prometheus", HTTPClient: &http.Client{Transport: slowAnswers{texts, 400 * time.Millisecond}}}
		f := Finder{Local: own.WithBundleNames()}
		if p, err := f.Read(t.Context()); p != nil || err != nil {
			t.Fatalf("without data: got %+v, %v", p, err)
		}

		texts["prometheus"] = fromPrometheus
		time.Sleep(10 * time.Second)
		if p, err := f.Read(t.Context()); p == nil || len(p.Alerts) != 2 {
			t.Errorf("with the full set: got %+v, %v", p, err)
		}
	})
}
