package server

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/exporter-toolkit/web"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) { testkit.Main(m) }

// deadlineCollector sends the time that it has.
func deadlineCollector(left chan<- time.Duration) collector.Spec {
	sample := collector.NewGauge("test_sample", "A sample.")
	return collector.Spec{Name: "corosync", Collect: func(ctx context.Context, _ collector.Sources, m *collector.Metrics) error {
		deadline, ok := ctx.Deadline()
		if !ok {
			deadline = time.Now().Add(time.Hour)
		}
		left <- time.Until(deadline)
		m.Add(sample, 1)
		return nil
	}}
}

func newTestServer(t *testing.T, left chan<- time.Duration) *Server {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	ceph := deadlineCollector(left)
	ceph.Name = "ceph"
	e, err := collector.NewExporter([]collector.Spec{ceph}, collector.Sources{}, collector.Options{Clusters: collector.ScopeAll, Timeout: 3 * time.Second, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	self := prometheus.NewRegistry()
	self.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "self_sample", Help: "Ours."}, func() float64 { return 1 }))
	s, err := New(Config{
		Scraper: e, Self: self, History: &history.Recent{Pager: prom.Direct(testkit.Address(t), "")}, DefaultTimeout: 10 * time.Second, Offset: 250 * time.Millisecond, MaxRequests: 2, Log: log,
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func get(t *testing.T, s *Server, path, timeout string) (int, string) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	if timeout != "" {
		r.Header.Set(timeoutHeader, timeout)
	}
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, r)
	body, err := io.ReadAll(w.Body)
	if err != nil {
		t.Fatal(err)
	}
	return w.Code, string(body)
}

func TestTheScrapersTimeoutBoundsItsCollectors(t *testing.T) {
	for name, c := range map[string]struct {
		header string
		want   time.Duration // that a collector has
	}{
		"enough":     {"5", 3 * time.Second},
		"fractional": {"2.5", 2150 * time.Millisecond},
		"short":      {"1", 650 * time.Millisecond},
		"not named":  {"", 3 * time.Second},
		"an hour":    {"3600", 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			left := make(chan time.Duration, 1)
			code, body := get(t, newTestServer(t, left), "/metrics", c.header)
			if code != http.StatusOK || !strings.Contains(body, "test_sample 1") {
				t.Fatalf("status %d: %s", code, body)
			}
			if got := <-left; got > c.want || got < c.want-300*time.Millisecond {
				t.Errorf("the collector had %s, want a little less than %s", got, c.want)
			}
		})
	}
}

func TestBadRequestsAreToldWhatIsWrong(t *testing.T) {
	s := newTestServer(t, make(chan time.Duration, 1))
	for name, c := range map[string]struct{ path, header, want string }{
		"a timeout that is no number": {"/metrics", "soon", `"soon" is not a valid number of seconds`},
		"a timeout below zero":        {"/metrics", "-1", `"-1" is not a valid number of seconds`},
		"an unknown collector":        {"/metrics?collect[]=cpeh", "", `collector "cpeh" is unknown or off; these are on: ceph`},
		"collect and exclude":         {"/metrics?collect[]=ceph&exclude[]=ceph", "", "cannot be combined"},
		"a query that is none":        {"/metrics?collect[]=%zz", "", "invalid query"},
		"half a query":                {"/ceph?a;b", "", "invalid query"},
		"no number":                   {"/metrics", "NaN", `"NaN" is not a valid number of seconds`},
	} {
		t.Run(name, func(t *testing.T) {
			code, body := get(t, s, c.path, c.header)
			if code != http.StatusBadRequest || !strings.Contains(body, c.want) {
				t.Errorf("status %d: %s", code, body)
			}
		})
	}
}

func TestPagesAnswer(t *testing.T) {
	s := newTestServer(t, make(chan time.Duration, 9))
	s.SetReady(true)
	for path, want := range map[string]string{
		"/":                       `href="/metrics"`,
		"/-/healthy":              "healthy",
		"/-/ready":                "ready",
		"/metrics":                "self_sample 1",
		"/metrics?exclude[]=ceph": "self_sample 1",
		"/ceph":                   "test_sample 1",
	} {
		code, body := get(t, s, path, "")
		if code != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("%s: status %d, want %q in %s", path, code, want, body)
		}
	}
	if _, body := get(t, s, "/ceph", ""); strings.Contains(body, "self_sample") {
		t.Error("/ceph has more than the Ceph part")
	}
	if code, _ := get(t, s, "/nothing", ""); code != http.StatusNotFound {
		t.Errorf("/nothing: status %d", code)
	}
	s.SetReady(false)
	if code, _ := get(t, s, "/-/ready", ""); code != http.StatusServiceUnavailable {
		t.Errorf("ready while stopping: status %d", code)
	}
}

func TestServeStopsWhenItsContextEnds(t *testing.T) {
	s := newTestServer(t, make(chan time.Duration, 1))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	failed := make(chan error, 1)
	go func() { failed <- s.Serve(ctx, toolkitFlags("127.0.0.1:0", "")) }()
	cancel()
	select {
	case err := <-failed:
		if err != nil {
			t.Errorf("got %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("still serving")
	}
}

func TestServeFailsOnABadAddressOrConfiguration(t *testing.T) {
	for name, flags := range map[string]*web.FlagConfig{
		"address":       toolkitFlags("nowhere.invalid:port", ""),
		"configuration": toolkitFlags("127.0.0.1:0", "testdata/broken-web.yml"),
		"missing file":  toolkitFlags("127.0.0.1:0", "testdata/absent.yml"),
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := newTestServer(t, make(chan time.Duration, 1)).Serve(ctx, flags); err == nil {
				t.Error("it served")
			}
		})
	}
}

func toolkitFlags(address, config string) *web.FlagConfig {
	addresses, socket := []string{address}, false
	return &web.FlagConfig{WebListenAddresses: &addresses, WebSystemdSocket: &socket, WebConfigFile: &config}
}

func TestTheStatusPageIsCompressedForThoseWhoAsk(t *testing.T) {
	for encoding, start := range map[string]string{"gzip": "\x1f\x8b", "": "<!doctype html>"} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		r.Header.Set("Accept-Encoding", encoding)
		w := httptest.NewRecorder()
		newTestServer(t, make(chan time.Duration, 1)).Handler().ServeHTTP(w, r)
		if got := w.Header().Get("Content-Encoding"); got != encoding || !strings.HasPrefix(w.Body.String(), start) {
			t.Errorf("asked for %q, got %q: %.20q", encoding, got, w.Body)
		}
	}
}
