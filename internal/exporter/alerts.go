package exporter

import (
	"context"
	"net"
	"net/http"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

// pager returns the Prometheus and the Alertmanager that the status page reads.
func (p *Program) pager() client.Pager {
	return client.Direct(p.Prometheus, p.Alertmanager)
}

// alertFinder returns what reads the alerts for the status page.
func (p *Program) alertFinder(root *privsep.Client) *client.Finder {
	f := &client.Finder{
		Local:    p.pager(),
		Expected: func() bool { return p.PagerUnit == "" || Exists(p.PagerUnit) },
		Members:  func(ctx context.Context) (pve.Members, error) { return call[pve.Members](ctx, root, readMembers) },
	}
	for _, address := range *p.Web.WebListenAddresses {
		if _, port, err := net.SplitHostPort(address); err == nil && f.Get == nil {
			f.Get = peers{port: port, webConfig: *p.Web.WebConfigFile, root: root}.get
		}
	}
	return f
}

// peers are the exporters of the other nodes. They have the port and the kind of web configuration of this one.
type peers struct {
	port, webConfig string
	root            *privsep.Client
}

// get requests the alerts from the exporter at an IP address.
func (p peers) get(ctx context.Context, ip string) (*http.Response, error) {
	needs, err := readAccess(p.webConfig)
	if err != nil {
		return nil, err
	}
	scheme := "http://"
	if needs.tls {
		scheme = "https://"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+net.JoinHostPort(ip, p.port)+client.FinderPath, nil)
	if err != nil {
		return nil, err
	}
	var login Login
	if needs.login {
		if login, err = call[Login](ctx, p.root, readPagerLogin); err != nil {
			return nil, err
		}
		request.SetBasicAuth(secure.PagerUser, login.Password)
	}
	trust, err := login.TLS()
	if err != nil {
		return nil, err
	}
	peer := &http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, TLSClientConfig: trust},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return peer.Do(request)
}
