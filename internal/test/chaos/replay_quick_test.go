package chaos

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
)

func TestAReplayFollowsTheRealClock(t *testing.T) {
	sample := func(name string, value float64, more ...string) promql.Sample {
		all := append([]string{"__name__", name, "cluster", "lab", "job", "proxmox", "instance", "pve1:9921"}, more...)
		return promql.Sample{Metric: labels.FromStrings(all...), F: value}
	}
	synctest.Test(t, func(t *testing.T) { // its clock begins at 946684800
		r := &exporterReplay{modelStart: time.Unix(5000, 0), realStart: time.Now(), answers: map[replayTarget][]promql.Vector{}}
		r.add("east", []promql.Vector{
			{
				sample("up", 1),
				sample("quorate_boot_timestamp_seconds", 4000, "node", "pve1"),
				sample("process_start_time_seconds", 5000.5),
				sample("pve_replication_last_sync_timestamp_seconds", 0),
				sample("pve_uptime_seconds", 1000),
			},
			{sample("up", 0)},
			{sample("up", 1)},
		})
		for i, want := range []string{
			`200 quorate_boot_timestamp_seconds{node="pve1"} 946683800
process_start_time_seconds{} 946684800.5
pve_replication_last_sync_timestamp_seconds{} 0
pve_uptime_seconds{} 1000
`,
			"503 the exporter is down\n",
			"200 ",
			"200 ", // the last answer stays
		} {
			w := httptest.NewRecorder()
			r.handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/east/proxmox/pve1:9921", nil))
			if got := fmt.Sprint(w.Code, " ", w.Body); got != want {
				t.Errorf("tick %d: got\n%s\nwant\n%s", i, got, want)
			}
			time.Sleep(tick)
		}
	})
}

func TestTheReceiverEndsAlertsAsAlertmanagerDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const s = time.Second
		r := &firingReceiver{start: time.Now(), log: firingLog{}}
		for _, post := range []struct{ at, endsAt time.Duration }{
			{10 * s, 70 * s}, {60 * s, 120 * s}, {90 * s, 85 * s}, // sent again, then resolved
			{100 * s, 85 * s},  // the end is sent again
			{200 * s, 220 * s}, // expires
			{230 * s, time.Hour},
		} {
			time.Sleep(time.Until(r.start.Add(post.at)))
			const alert = `[{"labels": {"cluster": "east", "alertname": "NodeDown", "alertgroup": "quorum", "node": "pve2"}, "endsAt": %q}]`
			body := fmt.Sprintf(alert, r.start.Add(post.endsAt).Format(time.RFC3339))
			r.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/api/v2/alerts", strings.NewReader(body)))
		}
		want := []firingPeriod{{10 * s, 90 * s}, {200 * s, 220 * s}, {230 * s, replayLength}}
		if !slices.Equal(r.log[firingKey{"east", "NodeDown", "node=pve2"}], want) {
			t.Errorf("got %v, want %v", r.log, want)
		}
	})
}

func TestEachDeviationOfAnAlertIsFound(t *testing.T) {
	type periods = []firingPeriod
	once := periods{{100, 200}}
	logOf := func(p periods) firingLog {
		if p == nil {
			return nil
		}
		return firingLog{{"east", "NodeDown", "node=pve1"}: p, {"east", "NodeDown", "node=pve2"}: p}
	}
	for _, tt := range []struct {
		reference, other periods
		want             string
	}{
		{once, periods{{130, 170}}, "[]"},
		{once, periods{{131, 200}}, "[east: NodeDown fires or ends late]"},
		{once, periods{{100, 231}}, "[east: NodeDown fires or ends late]"},
		{once, periods{{100, 169}}, "[east: NodeDown fires or ends early]"},
		{once, nil, "[east: NodeDown is missing]"},
		{nil, once, "[east: NodeDown fires, but must not]"},
		{once, periods{{100, 120}, {150, 200}}, "[east: NodeDown ends and fires again]"},
		{once, periods{{100, 120}, {150, 300}}, "[east: NodeDown ends and fires again east: NodeDown fires or ends late]"},
	} {
		if got := fmt.Sprint(compareFiring(logOf(tt.reference), logOf(tt.other), 30)); got != tt.want {
			t.Errorf("%d against %d: got %s, want %s", tt.other, tt.reference, got, tt.want)
		}
	}
}

func TestOnlyListedDifferencesPass(t *testing.T) {
	list := []toleratedDifference{{
		incident:  "east",
		alert:     "NodeDown",
		always:    []firingDeviation{firesLate},
		sometimes: []firingDeviation{firesAgain},
		harm:      "a late page",
	}}
	late := firingDifference{"east", "NodeDown", firesLate}
	for _, tt := range []struct {
		found []firingDifference
		want  string
	}{
		{[]firingDifference{late}, "[]"},
		{[]firingDifference{late, {"east", "NodeDown", firesAgain}}, "[]"},
		{[]firingDifference{late, {"east", "NodeDown", firesTooFew}}, `["east: NodeDown is missing" is new]`},
		{[]firingDifference{late, {"west", "NodeDown", firesLate}}, `["west: NodeDown fires or ends late" is new]`},
		{nil, `["east: NodeDown fires or ends late" is gone: remove it from the list (a late page)]`},
	} {
		if got := fmt.Sprint(checkDifferences(tt.found, list)); got != tt.want {
			t.Errorf("%v: got %s, want %s", tt.found, got, tt.want)
		}
	}
}
