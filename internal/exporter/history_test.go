package exporter

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

func TestOtherPagersAreReadOnlyWithTheLogin(t *testing.T) {
	other := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != secure.PagerUser || password != "secret" || r.URL.Path != "/prometheus/api/v1/query" {
			t.Errorf("%s as %q with %q", r.URL, user, password)
		}
		http.Error(w, "it is stopped", http.StatusBadGateway)
	}))
	defer other.Close()
	others, ip := peersWithLogin(t, other)
	members := pve.Members{Nodes: []pve.Member{{Name: "pve2", IP: ip}, {Name: "pve3"}}}
	sources, err := others.historySources(t.Context(), members, prom.Client{})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"it is stopped", "no pager answers: pve2: "} {
		_, err = history.ReadAll(t.Context(), sources, time.Now().Add(-time.Hour), time.Now())
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%v, want %q", err, want)
		}
		other.Close()
	}
	others.webConfig = ""
	if _, err := others.historySources(t.Context(), members, prom.Client{}); !errors.Is(err, errNoLogin) {
		t.Errorf("without a login: %v", err)
	}
}
