package statuspage

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestBrowserRefreshesBehindAProxyWithAPathAndALogin(t *testing.T) {
	b := newBrowser(t)
	h, err := newHome(Config{})
	b.must(err)

	var shown atomic.Pointer[view] // nil after a change of the password
	shown.Store(new(sample{nodes: 3, guests: 5}.view(t, time.Now())))
	proxy := http.NewServeMux()
	proxy.HandleFunc("/quorate/{$}", func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		switch v := shown.Load(); {
		case v == nil:
			w.WriteHeader(http.StatusUnauthorized) // as after the reader has closed the browser's dialog
		case password != "secret":
			w.Header().Set("WWW-Authenticate", "Basic")
			w.WriteHeader(http.StatusUnauthorized)
		default:
			h.write(w, *v)
		}
	})
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)

	b.open(strings.Replace(server.URL, "//", "//admin:secret@", 1)+"/quorate/", desk())
	shown.Store(new(sample{nodes: 3, guests: 5, faults: true}.view(t, time.Now())))
	b.eval(`restart()`)
	b.expect(texts("#old, h1"), "lab: NOT HEALTHY")
	b.expect(`[document.querySelector("header li small a").pathname, document.querySelector("footer a").pathname]`, "/quorate/runbooks/NodeDown,/quorate/metrics")

	shown.Store(nil)
	b.eval(`restart()`)
	b.expect(texts("#old"), "The exporter refuses the login. The values below are outdated. Reload the page to log in again.")
}
