package pvepage_test

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter/pvepage"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A recording is what prometheus-pve-exporter served (NAME.prom), how it was asked (NAME.meta.json), and the answers of
// the API that it got (NAME.calls.jsonl).
func TestRecordedPVEPageIsThatOfPrometheusPVEExporter(t *testing.T) {
	testkit.Recorded(t, "pve-exporter", []string{testkit.Recordings(t, "proxmox/peer-output")}, func(t *testing.T, dir string) {
		for _, name := range testkit.Find(t, dir, "*.prom", "*/*.prom") {
			name = strings.TrimSuffix(name, ".prom")
			t.Run(name, func(t *testing.T) { comparePage(t, filepath.Join(dir, name)) })
		}
	})
}

func comparePage(t *testing.T, recording string) {
	var meta struct {
		Status int    `json:"http_status"`
		Query  string `json:"query"` // such as &cluster=0&node=1
	}
	text, err := os.ReadFile(recording + ".meta.json")
	if err == nil {
		err = json.Unmarshal(text, &meta)
	}
	if err != nil {
		t.Fatal(err)
	}
	ours := page(t, recordedAPI(t, recording+".calls.jsonl"), meta.Query)
	if text, err = os.ReadFile(recording + ".prom"); err != nil {
		t.Fatal(err)
	}
	if meta.Status != http.StatusOK { // one call had no answer: pve-exporter serves nothing, we serve the rest
		served := slices.DeleteFunc(slices.Collect(maps.Keys(ours.Series)), func(series string) bool { return !strings.HasPrefix(series, "pve_") })
		if len(served) < 8 {
			t.Errorf("only %d series are served: %q", len(served), served)
		}
		return
	}
	theirs, err := exposition.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if len(theirs.Series) == 0 {
		t.Error("nothing to compare with")
	}
	for _, d := range exposition.Compare(theirs, ours) {
		if d.Theirs != "" || !strings.HasPrefix(d.Series, "quorate_") { // metrics of our own
			t.Error(d)
		}
	}
}

// page requests the page with the query of a recording.
func page(t *testing.T, api http.Handler, query string) exposition.Metrics {
	node := httptest.NewUnstartedServer(api)
	node.Config.ErrorLog = log.New(io.Discard, "", 0)
	node.StartTLS()
	defer node.Close()
	address := node.Listener.Addr().String()
	targets, err := pvepage.ParseTargets([]string{address})
	if err != nil {
		t.Fatal(err)
	}
	handler, err := pvepage.New(pvepage.Config{
		Modules: pvepage.Modules{"default": {Auth: pve.Auth{TokenID: "test@pve!token", TokenSecret: pve.NewSecret("recorded")}, Insecure: true}},
		Targets: targets,
		Log:     slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer handler.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // for a call without an answer
	defer cancel()
	answer, request := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/pve?target="+url.QueryEscape(address)+query, nil)
	_, read, err := handler.Prepare(request.URL.Query())
	if err != nil {
		t.Fatal(err)
	}
	read(ctx).ServeHTTP(answer, request)
	ours, err := exposition.Parse(answer.Body.Bytes())
	if answer.Code != http.StatusOK || err != nil {
		t.Fatalf("status %d, %v: %s", answer.Code, err, answer.Body)
	}
	return ours
}

// recordedAPI answers each call as it was recorded, and never one that had no answer.
func recordedAPI(t *testing.T, file string) http.Handler {
	type call struct {
		URL    string
		Status int
		Body   json.RawMessage
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	answers := map[string]call{}
	for line := range strings.Lines(string(text)) {
		var c call
		if err := json.Unmarshal([]byte(line), &c); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		u, err := url.Parse(c.URL)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if _, again := answers[u.RequestURI()]; !again {
			answers[u.RequestURI()] = c
		}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch c, ok := answers[r.URL.RequestURI()]; {
		case !ok:
			http.Error(w, "not recorded", http.StatusNotImplemented)
		case c.Status == 0:
			select {
			case <-r.Context().Done():
			case <-time.After(time.Minute):
			}
		default:
			w.Header().Set("Content-Type", "application/json;charset=UTF-8")
			w.WriteHeader(c.Status)
			w.Write(c.Body)
		}
	})
}
