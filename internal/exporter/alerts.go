package exporter

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

// pager returns the Prometheus and the Alertmanager that the status page reads.
func (p *Program) pager(root *privsep.Client) prom.Client {
	programs := prom.Direct(p.Prometheus, p.Alertmanager)
	if p.hasOwnPrometheus() { // its jobs and metrics can have other names
		return programs.WithBundleNames()
	}
	programs.Password = func(ctx context.Context) (string, error) { return call[string](ctx, root, readPagerPassword) }
	return programs
}

// hasOwnPrometheus reports whether the status page reads the user's own Prometheus. The default address is that of the pager.
func (p *Program) hasOwnPrometheus() bool { return p.Prometheus != prom.Here().Prometheus }

// alertFinder returns the client with which the status page reads the alerts. If this node has no pager, that client asks the exporters of
// the other nodes. It is nil with only a token and the user's own Prometheus: that has the core, whose alerts the verdict does not need.
func (p *Program) alertFinder(root *privsep.Client) *prom.Finder {
	if p.hasOwnPrometheus() && p.Sources.IsRemote() {
		return nil
	}

	f := &prom.Finder{
		Local:    p.pager(root),
		Expected: func() bool { return p.PagerUnit == "" || Exists(p.PagerUnit) },
		Members:  func(ctx context.Context) (pve.Members, error) { return call[pve.Members](ctx, root, readMembers) },
	}
	// The other nodes would ask the same own Prometheus, and double the wait for it.
	if others, known := p.peers(root); known && !p.hasOwnPrometheus() {
		f.Get = others.get
	}
	return f
}

// peers returns the settings with which this exporter reaches those of the other nodes. They are assumed to listen on the same port as this
// one. So the second result is false if no listen address of this exporter has a port.
func (p *Program) peers(root *privsep.Client) (peers, bool) {
	for _, address := range *p.Web.WebListenAddresses {
		if _, port, err := net.SplitHostPort(address); err == nil {
			return peers{port: port, webConfig: *p.Web.WebConfigFile, root: root}, true
		}
	}
	return peers{}, false
}

// peers are the exporters of the other nodes. They are assumed to use the same port, TLS setting and login as this exporter.
type peers struct {
	port, webConfig string
	root            *privsep.Client
}

// get requests the alerts from the exporter at an IP address.
func (p peers) get(ctx context.Context, ip string) (*http.Response, error) {
	access, err := p.access(ctx)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, access.url(ip, prom.FinderPath), nil)
	if err != nil {
		return nil, err
	}
	request.Close = true
	return access.client.Do(request)
}

// A peerAccess has what a request to another exporter needs.
type peerAccess struct {
	scheme, port string
	user         *url.Userinfo // nil without a login
	client       *http.Client
}

func (a peerAccess) url(ip, path string) string {
	address := url.URL{Scheme: a.scheme, User: a.user, Host: net.JoinHostPort(ip, a.port), Path: path}
	return address.String()
}

// access derives the scheme, the login and the HTTP client for other exporters from the web configuration of this one.
func (p peers) access(ctx context.Context) (peerAccess, error) {
	a := peerAccess{scheme: "http", port: p.port}
	needs, err := readAccess(p.webConfig)
	if err != nil {
		return a, err
	}
	if needs.tls {
		a.scheme = "https"
	}

	var login Login
	if needs.login {
		if login, err = call[Login](ctx, p.root, readPagerLogin); err != nil {
			return a, err
		}
		a.user = url.UserPassword(secure.PagerUser, login.Password)
	}

	trust, err := login.TLS()
	if err != nil {
		return a, err
	}
	a.client = &http.Client{
		Transport:     &http.Transport{IdleConnTimeout: 2 * time.Second, TLSHandshakeTimeout: 5 * time.Second, TLSClientConfig: trust},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return a, nil
}
