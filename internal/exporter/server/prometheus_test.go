package server

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestOnlyQueriesReachPrometheusAndOnlyWithALogin(t *testing.T) {
	prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%s %s %s%s", r.Method, r.URL, body, r.Header.Get("Authorization"))
	}))
	defer prometheus.Close()
	for _, tt := range []struct {
		login              bool
		method, path, want string
	}{
		{true, "GET", "/api/v1/query?query=up", "200 GET /api/v1/query?query=up query=x"},
		{true, "POST", "/api/v1/query_range", "200 POST /api/v1/query_range query=x"},
		{true, "GET", "/api/v1/label/__name__/values", "200 GET /api/v1/label/__name__/values query=x"},
		{false, "GET", "/api/v1/query?query=up", "403 the data of the pager is only served with a login: run `quorate setup --secure`"},
		{true, "GET", "/api/v1/status/config", "404 only queries are passed to Prometheus"},
		{true, "POST", "/api/v1/admin/tsdb/delete_series", "404 only queries are passed to Prometheus"},
		{true, "GET", "/api/v1/label/..%2f..%2f../values", "404 only queries are passed to Prometheus"},
		{true, "DELETE", "/api/v1/series", "405 use GET or POST"},
	} {
		proxy, err := newPrometheusProxy(prometheus.URL, func() bool { return tt.login })
		if err != nil {
			t.Fatal(err)
		}
		r := httptest.NewRequestWithContext(t.Context(), tt.method, PrometheusPath+tt.path, strings.NewReader("query=x"))
		r.SetBasicAuth("admin", "secret")
		w := httptest.NewRecorder()
		proxy.ServeHTTP(w, r)
		if got := fmt.Sprint(w.Code, " ", strings.TrimSpace(w.Body.String())); got != tt.want {
			t.Errorf("%s %s: %s, want %s", tt.method, tt.path, got, tt.want)
		}
	}
}

func TestQueriesOfADashboardLeaveRoomForTheRules(t *testing.T) {
	var running atomic.Int32
	full := make(chan struct{})
	fill := sync.OnceFunc(func() { close(full) })
	prometheus := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		defer running.Add(-1)
		switch n := running.Add(1); {
		case n > maxQueries:
			t.Errorf("%d queries run at the same time", n)
		case n == maxQueries:
			fill()
		}
		<-full
	}))
	defer prometheus.Close()
	proxy, err := newPrometheusProxy(prometheus.URL, func() bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	var panels sync.WaitGroup
	for range 40 {
		panels.Go(func() {
			w := httptest.NewRecorder()
			proxy.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, PrometheusPath+"/api/v1/query", nil))
			if w.Code != http.StatusOK {
				t.Errorf("status %d", w.Code)
			}
		})
	}
	panels.Wait()
}
