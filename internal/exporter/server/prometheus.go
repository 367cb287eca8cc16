package server

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/exporter/webpage"
)

// PrometheusPath is the path at which the exporter passes queries to the Prometheus of its node. The exporter refuses these queries unless
// its web configuration requires a login.
const PrometheusPath = "/prometheus"

const (
	// maxQueries limits the concurrent queries to half of what the pager's Prometheus runs at a time. The other half stays free for its
	// alert rules, which wait in the same queue.
	maxQueries   = 4
	maxQuerySize = 1 << 20 // bytes
	queryTimeout = 30 * time.Second
)

// allowedAPIPaths are the parts of Prometheus's API that Grafana needs. None of them changes anything or shows the configuration.
var allowedAPIPaths = regexp.MustCompile(`^/api/v1/(query|query_range|query_exemplars|series|labels|label/\w+/values|metadata|rules|alerts|status/buildinfo)$`)

// A prometheusProxy lets a Grafana on another machine read the Prometheus of the pager, which listens only on the loopback address.
type prometheusProxy struct {
	hasLogin func() bool
	proxy    *httputil.ReverseProxy
	running  chan struct{} // semaphore of size maxQueries
}

func newPrometheusProxy(address string, hasLogin func() bool) (*prometheusProxy, error) {
	target, err := url.Parse(address)
	if err != nil {
		return nil, err
	}

	proxy := &httputil.ReverseProxy{
		Transport: &http.Transport{IdleConnTimeout: time.Minute},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Path = strings.TrimPrefix(r.In.URL.Path, PrometheusPath)
			r.Out.URL.RawPath = ""
			r.SetURL(target)
			r.Out.Header.Del("Authorization")
			r.Out.Header.Del("Origin") // with this header, Prometheus lets every web site read the answer (CORS)
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			text := "Prometheus does not answer: " + err.Error()
			if errors.Is(err, syscall.ECONNREFUSED) {
				text = "no Prometheus runs on this node: use a node with a pager"
			}
			http.Error(w, text, http.StatusBadGateway)
		},
	}
	return &prometheusProxy{hasLogin: hasLogin, proxy: proxy, running: make(chan struct{}, maxQueries)}, nil
}

func (p *prometheusProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case !p.hasLogin():
		http.Error(w, "the data of the pager is only served with a login: run `quorate setup --secure`", http.StatusForbidden)
		return
	case !allowedAPIPaths.MatchString(strings.TrimPrefix(r.URL.Path, PrometheusPath)):
		http.Error(w, "only queries are passed to Prometheus", http.StatusNotFound)
		return
	case r.Method != http.MethodGet && r.Method != http.MethodPost:
		http.Error(w, "use GET or POST", http.StatusMethodNotAllowed)
		return
	}

	// Read the body before waiting for a free query slot, because the server's read timeout could expire during that wait.
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxQuerySize))
	if err != nil {
		http.Error(w, "cannot read the query: "+err.Error(), http.StatusBadRequest)
		return
	}
	if err := checkSubqueries(r, body); err != nil {
		refuseQuery(w, err)
		return
	}

	// Remove the server's read deadline, because the query may take longer than that. SetReadDeadline fails only for a ResponseWriter
	// without deadlines.
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
	defer cancel()
	release, err := webpage.Acquire(ctx, p.running)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer release()

	r = r.WithContext(ctx)
	r.Body = io.NopCloser(strings.NewReader(string(body)))
	p.proxy.ServeHTTP(w, r)
}

// refuseQuery answers as the API of Prometheus does, so that Grafana shows the reason.
func refuseQuery(w http.ResponseWriter, reason error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusBadRequest)
	answer := map[string]string{"status": "error", "errorType": "bad_data", "error": reason.Error()}
	_ = json.NewEncoder(w).Encode(answer) // fails only if the client has gone
}
