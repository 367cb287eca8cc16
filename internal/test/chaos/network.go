package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
)

const (
	phoneHost    = "phone.invalid"
	exporterPort = 9921
)

func prometheusURL() string { return fmt.Sprint("http://127.0.0.1:", pager.PrometheusPort) }

func alertmanagerURL() string { return fmt.Sprint("http://127.0.0.1:", pager.AlertmanagerPort) }

// A network answers the HTTP requests of a machine in memory: as the service for messages, as the exporters, and as the Prometheus and
// the Alertmanager of its pager.
type network struct{ *monitor }

func (n network) RoundTrip(req *http.Request) (*http.Response, error) {
	var answer any
	var err error
	switch port, _ := strconv.Atoi(req.URL.Port()); {
	case req.URL.Host == phoneHost && !n.world.hasWayOut(n.node):
		err = cmp.Or[error](n.noteUnsentQuorum(), syscall.ENETUNREACH)
	case req.URL.Host == phoneHost:
		var note struct{ Title, Message string }
		if err = json.NewDecoder(req.Body).Decode(&note); err == nil {
			err = n.receive(note.Title + "\n" + note.Message)
		}
	case port == exporterPort:
		return n.askExporter(req)
	case port == pager.PrometheusPort && n.prometheusRuns() && req.URL.Path == "/api/v1/targets":
		answer, err = n.activeTargets(req.Context())
	case port == pager.PrometheusPort && n.prometheusRuns():
		answer, err = n.answer(req)
	case port == pager.AlertmanagerPort && n.alertmanager != nil && req.URL.Path == "/api/v2/alerts":
		answer, err = n.activeAlerts(req.FormValue("filter"))
	case port == pager.AlertmanagerPort && n.alertmanager != nil && req.URL.Path == "/api/v2/status":
		answer = n.alertmanagerStatus()
	default:
		err = syscall.ECONNREFUSED
	}
	if err != nil {
		return nil, err
	}
	recorder := httptest.NewRecorder()
	err = json.NewEncoder(recorder).Encode(answer)
	return recorder.Result(), err
}

func (n network) askExporter(req *http.Request) (*http.Response, error) {
	for _, to := range n.world.members() {
		if addressOf(to) != req.URL.Hostname() || !reaches(n.node, to) {
			continue
		}
		answer, err := simulatedViews{n.sequence}.get(req.Context(), to, req.URL.RequestURI())
		if err != nil {
			return nil, err
		}
		n.storyTeller = to
		return answer.Result(), nil
	}
	return nil, errNoAnswer
}

type targetsAnswer struct {
	Status string           `json:"status"`
	Data   v1.TargetsResult `json:"data"`
}

// activeTargets returns the exporters, with the result of their last scrape.
func (n network) activeTargets(ctx context.Context) (targetsAnswer, error) {
	scrapes, err := n.prometheus.instant(ctx, `up{job="proxmox"}`, n.world.wall.Now())
	answer := targetsAnswer{Status: "success"}
	for _, up := range scrapes {
		instance := up.Metric.Get("instance")
		name, _, _ := strings.Cut(instance, ":")
		target := v1.ActiveTarget{
			Labels:    prommodel.LabelSet{"instance": prommodel.LabelValue(instance)},
			ScrapeURL: fmt.Sprintf("http://%s:%d/metrics", addressOf(n.world.nodeNamed(name)), exporterPort),
			Health:    v1.HealthBad,
		}
		if up.F == 1 {
			target.Health = v1.HealthGood
		}
		answer.Data.Active = append(answer.Data.Active, target)
	}
	return answer, err
}

type queryAnswer struct {
	Status string `json:"status"`
	Data   struct {
		Type   string `json:"resultType"`
		Result any    `json:"result"`
	} `json:"data"`
}

// skipRanges marks a context whose range queries get an empty result. The history of 24 hours on the page would take most of the time.
type skipRanges struct{}

func (n network) query(req *http.Request) (a queryAnswer, err error) {
	seconds := func(name string) float64 {
		v, _ := strconv.ParseFloat(req.FormValue(name), 64) // 0 if it is missing
		return v
	}
	moment := func(name string) time.Time {
		if req.FormValue(name) == "" {
			return n.world.wall.Now()
		}
		return time.UnixMilli(int64(math.Round(seconds(name) * 1000)))
	}
	a.Status = "success"
	switch ctx := req.Context(); req.URL.Path {
	case "/api/v1/query":
		a.Data.Type = "vector"
		var v promql.Vector
		v, err = n.prometheus.instant(ctx, req.FormValue("query"), moment("time"))
		a.Data.Result = append(promql.Vector{}, v...)
	case "/api/v1/query_range":
		a.Data.Type = "matrix"
		a.Data.Result = promql.Matrix{}
		if ctx.Value(skipRanges{}) == nil {
			a.Data.Result, err = n.queryRange(ctx, req.FormValue("query"), moment("start"), moment("end"), time.Duration(seconds("step"))*time.Second)
		}
	default:
		err = fmt.Errorf("the model of Prometheus has no %s", req.URL.Path)
	}
	return a, err
}

// answer answers a query, or a request for the values of a label.
func (n network) answer(req *http.Request) (any, error) {
	label, isLabel := strings.CutPrefix(strings.TrimSuffix(req.URL.Path, "/values"), "/api/v1/label/")
	if !isLabel {
		return n.query(req)
	}

	// The model has no prefix, and a page works with an incomplete list of metrics.
	values := []string{}
	if selector := req.FormValue("match[]"); selector != "" {
		found, err := n.prometheus.instant(req.Context(), "group by ("+label+") (last_over_time("+selector+"[1h]))", n.world.wall.Now())
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			values = append(values, s.Metric.Get(label))
		}
	}
	return object{"status": "success", "data": values}, nil
}

func (n network) queryRange(ctx context.Context, text string, from, to time.Time, step time.Duration) (json.RawMessage, error) {
	q, err := n.prometheus.engine.engine.NewRangeQuery(ctx, n.prometheus.store, nil, text, from, to, step)
	if err != nil {
		return nil, err
	}
	defer q.Close()
	matrix, err := q.Exec(ctx).Matrix()
	if err != nil {
		return nil, err
	}
	return json.Marshal(append(promql.Matrix{}, matrix...))
}

func (n network) alertmanagerStatus() (s prom.Status) {
	s.Cluster.Name = n.alertmanager.name
	s.Cluster.Status = "ready"
	for _, name := range n.alertmanager.members(n.world.wall.Now()) {
		s.Cluster.Peers = append(s.Cluster.Peers, struct{ Name, Address string }{Name: name})
	}
	return s
}

// gettableAlert is an alert in the API of Alertmanager.
type gettableAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
	Fingerprint string            `json:"fingerprint"`
	Status      struct {
		State       string   `json:"state"`
		InhibitedBy []string `json:"inhibitedBy"`
		SilencedBy  []string `json:"silencedBy"`
	} `json:"status"`
}

// activeAlerts returns the alerts that match a filter of the form NAME="VALUE", or all for "".
func (n network) activeAlerts(filter string) ([]gettableAlert, error) {
	all := []gettableAlert{}
	m := n.alertmanager
	name, value, _ := strings.Cut(filter, "=")
	for _, id := range slices.Sorted(maps.Keys(m.alerts)) {
		a := m.alerts[id]
		if !a.endsAt.After(n.world.wall.Now()) || a.labels.Get(name) != strings.Trim(value, `"`) {
			continue
		}
		annotations, err := a.annotations()
		if err != nil {
			return nil, err
		}
		one := gettableAlert{Labels: a.labels.Map(), Annotations: annotations, StartsAt: a.startsAt, EndsAt: a.endsAt, Fingerprint: id}
		one.Status.State = "active"
		if one.Status.InhibitedBy = m.inhibitors(a.labels, n.world.wall.Now()); one.Status.InhibitedBy != nil {
			one.Status.State = "suppressed"
		}
		all = append(all, one)
	}
	return all, nil
}
