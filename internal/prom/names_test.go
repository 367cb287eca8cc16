package prom

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"
)

func TestQueriesFollowTheNamesOfABundle(t *testing.T) {
	for record, want := range map[string]string{
		"": `pve_up{job=~"proxmox|ceph|quorate-ceph"} and up{job="proxmox"}`,
		`{"metric":{"__name__":"quorate:names","jobs":"a,b","prefix":"p_"},"value":[1,"1"]}`: `p_pve_up{job=~"a|b"} and up{job="a"}`,
	} {
		queries := make(chan string, 4)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			queries <- r.FormValue("query")
			fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, record)
		}))
		p := Direct(server.URL, "").WithBundleNames()
		for range 2 {
			if _, err := p.Query(t.Context(), `pve_up and up{job="proxmox"}`, time.Time{}); err != nil {
				t.Fatal(err)
			}
		}
		server.Close()

		if got := []string{<-queries, <-queries, <-queries}; !slices.Equal(got, []string{"quorate:names", want, want}) {
			t.Errorf("got %q", got)
		}
	}
}

// A pager has the default names, and scrapes the state of a shutdown in a job of its own.
func TestQueriesWithTheDefaultNamesReadThePagersOwnMetrics(t *testing.T) {
	const query = `quorate_shutdown_timestamp_seconds{state="off"}`
	queries := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		queries <- r.FormValue("query")
		fmt.Fprint(w, `{"status":"success","data":{"resultType":"vector","result":[]}}`)
	}))
	defer server.Close()

	if _, err := Direct(server.URL, "").WithBundleNames().Query(t.Context(), query, time.Time{}); err != nil {
		t.Fatal(err)
	}
	if got := []string{<-queries, <-queries}; got[1] != query {
		t.Errorf("got %q", got)
	}
}
