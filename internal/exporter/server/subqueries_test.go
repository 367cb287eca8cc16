package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"

	promql "github.com/prometheus/prometheus/promql/parser"
)

// queryRequests returns the same query in each form that Prometheus reads.
func queryRequests(t *testing.T, path string, params url.Values) map[string]*http.Request {
	t.Helper()
	post := func(target, contentType, body string) *http.Request {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, target, strings.NewReader(body))
		r.Header.Set("Content-Type", contentType)
		return r
	}
	var parts bytes.Buffer
	w := multipart.NewWriter(&parts)
	for name := range params {
		if err := w.WriteField(name, params.Get(name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	const form = "application/x-www-form-urlencoded"
	return map[string]*http.Request{
		"GET":           httptest.NewRequestWithContext(t.Context(), http.MethodGet, path+"?"+params.Encode(), nil),
		"POST":          post(path, form, params.Encode()),
		"POST with URL": post(path+"?"+params.Encode(), form, ""),
		"POST, twice":   post(path+"?query=up", form, params.Encode()),
		"multipart":     post(path, w.FormDataContentType(), parts.String()),
	}
}

func TestASubqueryWithTooManyStepsIsRefused(t *testing.T) {
	prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"status":"success","data":%q}`, r.FormValue("query"))
	}))
	defer prometheus.Close()
	proxy, err := newPrometheusProxy(prometheus.URL, func() bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	tooMany := func(brackets string, steps int, step string) string {
		return fmt.Sprintf("the subquery %s has %d steps in this query, and the pager allows 11000: use a step of at least %s after the colon, "+
			"or a shorter time range", brackets, steps, step)
	}
	for _, tt := range []struct{ query, start, end, want string }{
		{query: "max_over_time(x[30d])"},
		{query: "max_over_time(x[30d:])", want: tooMany("[30d:]", 172800, "4m")},
		{query: "max_over_time(x[30d:4m])"},
		{query: "max_over_time(x[11000s:1s])"},
		{query: "max_over_time(x[11001s:1s])", want: tooMany("[11001s:1s]", 11001, "2s")},
		{query: "x[ 86400 : 0.5 ]", want: tooMany("[86400:0.5]", 172800, "8s")},
		{query: "max_over_time(max_over_time(x[1m:1s])[1d:1h])", want: tooMany("[1m:1s]", 86460, "8s")},
		{query: "sum(max_over_time(x[1m:1s])) by (a) [1d:1h]", want: tooMany("[1m:1s]", 86460, "8s")},
		{query: "max_over_time(x[1m:1s]) + max_over_time(x[1d:1h])"},
		{query: `x{a="[30d:]"} # [30d:]`},
		{query: "x[1d*30:]", want: "cannot count the steps of the subquery [1d*30:]: use plain durations, as in [1d:5m]"},
		{query: "max_over_time(x[5m:])", start: "1700000000", end: "1700086400.5"},
		{query: "max_over_time(x[5m:])", start: "1700000000", end: "1700604800", want: tooMany("[5m:]", 40340, "56s")},
		{query: "max_over_time(x[5m:])", start: "2026-01-01T00:00:00Z", end: "2026-01-08T01:00:00+01:00", want: tooMany("[5m:]", 40340, "56s")},
		{query: "max_over_time(x[5m:])", start: "NaN", end: "1", want: `"NaN" is no time: give start and end as Unix time or in RFC 3339`},
		{query: "rate(x[5m])", start: "0", end: "1700000000"},
	} {
		path, params := PrometheusPath+"/api/v1/query", url.Values{"query": {tt.query}}
		if tt.start != "" {
			path += "_range"
			params.Set("start", tt.start)
			params.Set("end", tt.end)
		}
		type answer struct{ Status, Data, Error string }
		want, wantCode := answer{Status: "success", Data: tt.query}, http.StatusOK
		if tt.want != "" {
			want, wantCode = answer{Status: "error", Error: tt.want}, http.StatusBadRequest
		}
		for how, r := range queryRequests(t, path, params) {
			w := httptest.NewRecorder()
			proxy.ServeHTTP(w, r)
			var got answer
			if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || got != want || w.Code != wantCode {
				t.Errorf("%s %s: %d %s, want %d %+v", how, params, w.Code, w.Body, wantCode, want)
			}
		}
	}
}

func TestTheDefaultStepIsThatOfThePager(t *testing.T) {
	config, err := os.ReadFile("../../../packaging/prometheus/prometheus.yml") // the pager takes its intervals from this file
	if want := fmt.Sprintf("  evaluation_interval: %ds\n", defaultStep); err != nil || !strings.Contains(string(config), want) {
		t.Errorf("the configuration lacks %q, error %v", want, err)
	}
}

// randomPromQL returns an expression whose value is an instant vector.
func randomPromQL(r *rand.Rand, depth int) string {
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	gap := func() string { return pick("", "", " ", "\n\t", " # ) [9y:1s] \" ]\n", "#'\r") }
	if depth == 0 {
		return pick("x", "a:b:c", "by", "x offset 1h", "x @ 100", "rate(x[30d])", `x{a="\"[9y:1s])",b='(\'#'}`, "x{a=~`[a:z]\\\\`}", `x{a="\\"}`)
	}
	inner := func() string { return randomPromQL(r, r.IntN(depth)) }
	switch r.IntN(7) {
	case 0:
		return inner() + gap() + pick("+", " or ", " * on (a) group_left (b) ", " > bool ") + inner()
	case 1:
		return "sum(" + inner() + ")" + gap() + pick("by", "BY", "without") + gap() + "(a)"
	case 2:
		return pick("(", "-(", "abs(", "sum by (a) (", "topk(1, ") + inner() + gap() + ")"
	}
	operand := pick("x", "("+inner()+")", "abs("+inner()+")", "sum("+inner()+") by (a)", "sum without (a) ("+inner()+")")
	brackets := "[" + pick("", " ") + pick("5m", "1h30m", "2d", "1w", "600", "90.5") + pick("", " ") + ":" + gap() + pick("", "1s", "500ms", "5m", "30") + gap() + "]"
	return pick("max_over_time(", "quantile_over_time(scalar("+inner()+"), ") + operand + gap() + brackets + pick("", " offset 1d", " @ end()") + ")"
}

func TestSubqueriesAreFoundAsByPrometheus(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		query := randomPromQL(r, 4)
		tree, err := promql.NewParser(promql.Options{}).ParseExpr(query)
		if err != nil {
			t.Fatalf("%q: %v", query, err)
		}
		want := math.Inf(1)
		promql.Inspect(tree, func(node promql.Node, path []promql.Node) error {
			s, ok := node.(*promql.SubqueryExpr)
			if !ok {
				return nil
			}
			reserve := maxSteps*s.Step.Seconds() - s.Range.Seconds()
			if s.Step == 0 {
				reserve += maxSteps * defaultStep
			}
			for _, around := range path {
				if outer, ok := around.(*promql.SubqueryExpr); ok {
					reserve -= outer.Range.Seconds()
				}
			}
			want = min(want, reserve)
			return nil
		})
		got := math.Inf(1)
		s, err := tightestSubquery(query)
		if s != nil {
			got = s.headroom()
		}
		if err != nil || got != want {
			t.Fatalf("%q: reserve %v, error %v, want %v", query, got, err, want)
		}
		// Broken text ends without a panic.
		_, _ = tightestSubquery(query[r.IntN(len(query)):] + "\xff" + query[:r.IntN(len(query))])
	}
}
