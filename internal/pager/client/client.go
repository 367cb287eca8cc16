// Package client is the only client of Prometheus and Alertmanager. Requests to Prometheus use the API of client_golang.
//
// Both programs of a pager listen only on the loopback address of their node. Package remote gives a Pager a way to them through SSH.
// The exporter of a node without a pager asks the exporters of the other nodes (Finder). No goroutine outlives a call.
package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Pager is a Prometheus with the rules of Quorate, its Alertmanager and its relay.
type Pager struct {
	Prometheus, Alertmanager, Relay string // each a URL or HOST:PORT, or "" if it is unknown
	Client                          *http.Client
	Timeout                         time.Duration // of one request; 0 is 5 seconds

	names *cachedNames // nil: the default names
}

// Local returns the pager on the loopback address of the machine that a transport reaches.
func Local(transport http.RoundTripper) Pager {
	return Pager{
		Prometheus:   "http://" + pager.Local(pager.PrometheusPort),
		Alertmanager: "http://" + pager.Local(pager.AlertmanagerPort),
		Relay:        "http://" + pager.Local(pager.RelayPort),
		Client:       &http.Client{Transport: transport},
	}
}

// Here returns the pager of this machine.
func Here() Pager { return Local(&http.Transport{}) }

// Direct returns the programs at addresses that a user has given.
func Direct(prometheus, alertmanager string) Pager {
	return Pager{Prometheus: prometheus, Alertmanager: alertmanager, Client: &http.Client{Transport: &http.Transport{}}}
}

// Proxied is Direct with the proxy of the environment.
func Proxied(prometheus, alertmanager string) Pager {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment}
	return Pager{Prometheus: prometheus, Alertmanager: alertmanager, Client: &http.Client{Transport: transport}}
}

// A BrokenError names the link at which the way of an alert ends.
type BrokenError struct{ Link, Why, Do string }

func (e *BrokenError) Error() string { return fmt.Sprintf("%s: %s (%s)", e.Link, e.Why, e.Do) }

// limits are those of one request. A zero is no limit.
type limits struct {
	time  time.Duration
	bytes int64 // of the answer
}

func (p Pager) limits() limits {
	return limits{time: cmp.Or(p.Timeout, 5*time.Second), bytes: 16 << 20}
}

// A program is Prometheus, Alertmanager or the relay. It is an api.Client whose errors do not have the URL, which can be long and
// contain a password.
type program struct {
	api.Client // builds the URLs
	name       string
	http       *http.Client
	limits     limits
}

func (p Pager) program(name, address string, l limits) (program, error) {
	if _, err := strconv.ParseUint(address, 10, 64); err == nil {
		return program{}, fmt.Errorf("%s is a port, not the URL of %s: write http://127.0.0.1:%[1]s", address, name)
	}
	urls, err := api.NewClient(api.Config{Address: withScheme(address)})
	if err != nil {
		return program{}, fmt.Errorf("the address of %s is not a URL", name)
	}
	return program{Client: urls, name: name, http: p.Client, limits: l}, nil
}

func withScheme(address string) string {
	if strings.Contains(address, "://") {
		return address
	}
	return "http://" + address
}

// page returns for people the URL of a page of a program, without the user and the password of its address.
func pageURL(address, path string) string {
	base, err := url.Parse(withScheme(address))
	if err != nil {
		return path
	}
	base.User = nil
	return strings.TrimSuffix(base.String(), "/") + path
}

// Do sends a request, and reads the whole answer.
func (p program) Do(ctx context.Context, request *http.Request) (*http.Response, []byte, error) {
	if p.limits.time > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.limits.time)
		defer cancel()
	}

	answer, err := p.http.Do(request.WithContext(ctx))
	if err != nil {
		return nil, nil, withoutURL(err)
	}
	defer func() { _ = answer.Body.Close() }()

	body := answer.Body
	if p.limits.bytes > 0 {
		body = http.MaxBytesReader(nil, body, p.limits.bytes)
	}
	text, err := io.ReadAll(body)
	if _, tooLong := errors.AsType[*http.MaxBytesError](err); tooLong {
		return nil, nil, fmt.Errorf("the answer has more than %d MiB", p.limits.bytes>>20)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("the answer is incomplete: %w", err)
	}
	return answer, text, nil
}

// A request is one for which client_golang has no method.
type request struct {
	method string // "" is GET
	path   string
	query  url.Values
	body   []byte // JSON
}

// A statusError is an answer with another status than 200.
type statusError struct {
	code int
	text string
}

func newStatusError(answer *http.Response, body []byte) error {
	cause := plaintext.Cut(plaintext.Line(string(bytes.TrimSpace(body))), 200)
	return &statusError{answer.StatusCode, strings.TrimSuffix("the answer is "+answer.Status+": "+cause, ": ")}
}

func (e *statusError) Error() string { return e.text }

// send returns the answer to a request. A status other than 200 is an error.
func (p program) send(ctx context.Context, r request) ([]byte, error) {
	address := p.URL(r.path, nil)
	if r.query != nil {
		address.RawQuery = r.query.Encode()
	}
	message, err := http.NewRequest(r.method, address.String(), bytes.NewReader(r.body))
	if err != nil {
		return nil, withoutURL(err)
	}
	if r.body != nil {
		message.Header.Set("Content-Type", "application/json")
	}

	answer, text, err := p.Do(ctx, message)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		return nil, newStatusError(answer, text)
	}
	return text, nil
}

// receive sends a request, and decodes the JSON of its answer.
func receive[T any](ctx context.Context, p program, r request) (answer T, err error) {
	text, err := p.send(ctx, r)
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(text, &answer); err != nil {
		return answer, fmt.Errorf("the answer is not from %s: %w", p.name, err)
	}
	return answer, nil
}

func withoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	}
	return err
}
