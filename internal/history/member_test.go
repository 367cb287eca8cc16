package history

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

func TestAPagerThatFailsDuringTheReadIsLeftOut(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(12, 1))
	address := n.serve(t)
	failing := func(node string, fail http.HandlerFunc) Source {
		var requests atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if requests.Add(1) > 6 {
				fail(w, r)
				return
			}
			http.Redirect(w, r, address+r.RequestURI, http.StatusTemporaryRedirect)
		}))
		t.Cleanup(server.Close)
		p := prom.Direct(server.URL, "")
		p.Timeout = time.Second
		return Source{Node: node, Pager: p}
	}
	refuse := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }
	hang := func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}
	end := n.begin.Add(time.Hour)

	sources := []Source{failing("pve1", refuse), failing("pve2", hang), {Node: "pve3", Pager: prom.Direct(address, "")}}
	report, err := ReadAll(t.Context(), sources, n.begin, end)
	if err != nil || len(report.Events) != 1 || !slices.Equal(report.Unread, []string{"pve1", "pve2"}) {
		t.Errorf("got %+v, %v", report, err)
	}
	if _, err := ReadAll(t.Context(), []Source{failing("pve1", refuse), failing("pve2", refuse)}, n.begin, end); err == nil {
		t.Error("no error, although all pagers failed")
	}
}
