package prom

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Client is a client for a Prometheus that has the rules of Quorate, for its Alertmanager, and for the relay.
type Client struct {
	Prometheus, Alertmanager, Relay string // each a URL or HOST:PORT, or "" if it is unknown
	HTTPClient                      *http.Client
	Timeout                         time.Duration  // the limit for one request; 0 means 5 seconds
	Password                        PasswordSource // for Alertmanager and the relay; nil for none

	// PasswordFiles has, by IP:PORT, the file with the password of an Alertmanager on this machine. It replaces Password for that address.
	PasswordFiles map[string]string

	names   *cachedNames // set by WithBundleNames; if nil, queries keep their names
	cluster *string      // set by WithClusterOf: the label "cluster" of all series that queries read
}

// Local returns a client for the pager's ports on the loopback address. The transport decides which machine that is.
func Local(transport http.RoundTripper) Client {
	return Client{
		Prometheus:   "http://" + pager.Local(pager.PrometheusPort),
		Alertmanager: "http://" + pager.Local(pager.AlertmanagerPort),
		Relay:        "http://" + pager.Local(pager.RelayPort),
		HTTPClient:   &http.Client{Transport: transport},
	}
}

// Here returns the pager of this machine.
func Here() Client {
	p := Local(&http.Transport{})
	p.Password = func(context.Context) (string, error) { return ReadPassword(pager.PasswordFile) }
	return p
}

// Direct returns a client for a Prometheus and an Alertmanager at addresses that the user has given. It uses no proxy.
func Direct(prometheus, alertmanager string) Client {
	return Client{Prometheus: prometheus, Alertmanager: alertmanager, HTTPClient: &http.Client{Transport: &http.Transport{}}}
}

// Proxied is like Direct, but uses the HTTP proxy that the environment variables name.
func Proxied(prometheus, alertmanager string) Client {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment}
	return Client{Prometheus: prometheus, Alertmanager: alertmanager, HTTPClient: &http.Client{Transport: transport}}
}

// A BrokenError says where an alert gets stuck between Prometheus and the receiver. Link names that step, Why the cause, and Do the remedy.
type BrokenError struct{ Link, Why, Do string }

func (e *BrokenError) Error() string { return fmt.Sprintf("%s: %s (%s)", e.Link, e.Why, e.Do) }

// limits are the time and size limits of one request. Zero means no limit.
type limits struct {
	time  time.Duration
	bytes int64 // the size of the answer
}

func (p Client) limits() limits {
	return limits{time: cmp.Or(p.Timeout, 5*time.Second), bytes: 16 << 20}
}

// A program is the HTTP client for one of Prometheus, Alertmanager and the relay. It implements api.Client. Its errors omit the URL, which
// can be long and contain a password.
type program struct {
	api.Client // builds the URLs
	name       string
	http       *http.Client
	limits     limits
	password   PasswordSource
}

func (p Client) program(name, address string, l limits) (program, error) {
	if _, err := strconv.ParseUint(address, 10, 64); err == nil {
		return program{}, fmt.Errorf("%s is a port, not the URL of %s: write http://127.0.0.1:%[1]s", address, name)
	}
	urls, err := api.NewClient(api.Config{Address: withScheme(address)})
	if err != nil {
		return program{}, fmt.Errorf("the address of %s is not a URL", name)
	}
	return program{Client: urls, name: name, http: p.HTTPClient, limits: l}, nil
}

func withScheme(address string) string {
	if strings.Contains(address, "://") {
		return address
	}
	return "http://" + address
}

// pageURL returns the URL of a web page at address, to be shown to the user. It omits the user and the password of the address.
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

	request = request.Clone(ctx)
	// A user who may not read the password can still use a server that needs none.
	loginErr := p.password.logIn(request)
	if loginErr != nil && !errors.Is(loginErr, fs.ErrPermission) {
		return nil, nil, loginErr
	}
	answer, err := p.http.Do(request)
	if err != nil {
		return nil, nil, withoutURL(err)
	}
	defer func() { _ = answer.Body.Close() }()
	if loginErr != nil && answer.StatusCode == http.StatusUnauthorized {
		return nil, nil, loginErr
	}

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

// A request is an HTTP request that is sent directly, because client_golang has no method for it.
type request struct {
	method string // "" is GET
	path   string
	query  url.Values
	body   []byte // JSON
}

// A statusError is the error for an answer whose HTTP status is not 200.
type statusError struct {
	code int
	text string
}

func newStatusError(answer *http.Response, body []byte) error {
	cause := plaintext.Cut(plaintext.Line(string(bytes.TrimSpace(body))), 200)
	return &statusError{answer.StatusCode, strings.TrimSuffix("the answer is "+answer.Status+": "+cause, ": ")}
}

func (e *statusError) Error() string { return e.text }

// send sends a request, and returns the body of the answer. A status other than 200 is an error.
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
