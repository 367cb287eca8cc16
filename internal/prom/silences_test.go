package prom

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/text/alertlabels"
)

func TestTheAlertsThatASilenceForANodeSparesByNameExist(t *testing.T) {
	for _, name := range guestAlertsOfNodes() {
		if about := alertlabels.About(name); !slices.Equal(about, []string{"node"}) {
			t.Errorf("%s is about %q, want only the node", name, about)
		}
	}
}

func TestNoHalfOfASilenceStaysAfterAnError(t *testing.T) {
	var requests []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		requests = append(requests, req.Method+" "+req.URL.Path)
		if len(requests) == 2 {
			http.Error(w, "disk full", http.StatusInternalServerError)
			return
		}
		fmt.Fprint(w, `{"silenceID": "first"}`)
	}))
	defer server.Close()
	_, err := Direct("", server.URL).AddSilence(t.Context(), NewSilence{Selector: Selector{Guest: 100}, Ends: time.Now()})
	if err == nil || !strings.Contains(err.Error(), "disk full") {
		t.Errorf("the error is %v", err)
	}
	if want := []string{"POST /api/v2/silences", "POST /api/v2/silences", "DELETE /api/v2/silence/first"}; !slices.Equal(requests, want) {
		t.Errorf("the requests are %q, want %q", requests, want)
	}
}

func TestSilencesOfOtherProgramsAreListed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `[
			{"id": "b", "endsAt": "2030-01-02T00:00:00Z", "matchers": [{"name": "node", "value": "pve1", "isEqual": false}]},
			{"id": "c", "endsAt": "2020-01-01T00:00:00Z", "matchers": [{"name": "node", "value": "pve2"}], "status": {"state": "expired"}},
			{"id": "a", "endsAt": "2030-01-01T00:00:00Z", "matchers": [{"name": "alertname", "value": "Ceph.*", "isRegex": true}]}]`)
	}))
	defer server.Close()
	all, err := Direct("", server.URL).Silences(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range all {
		got = append(got, s.Describe(time.Unix(0, 0).UTC()))
	}
	want := []string{"a for alertname=~Ceph.*, until 2030-01-01 00:00 UTC", "b for node!=pve1, until 2030-01-02 00:00 UTC"}
	if !slices.Equal(got, want) {
		t.Errorf("the silences are %q, want %q", got, want)
	}
}
