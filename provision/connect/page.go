package connect

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/connect/machine"
)

// A page is the status page of an instance, with its certificate and its login.
type page struct {
	secure.Page
	url         string
	hasPassword bool // the file exists, and stays as the user has saved it
}

func checkPageAddress(host string) error {
	if _, err := netip.ParseAddr(host); host != "" && err != nil && !validHost.MatchString(host) {
		return usage("--page-address: write only a host name or an IP address of this machine, without https:// and without a port")
	}
	return nil
}

// newPage returns the page of the instance after this run. By default its link has an IP address, because a phone seldom resolves the
// name of this machine.
func (r *Run) newPage(ctx context.Context, t *target) (p page, err error) {
	host := t.wantRecord.PageAddress
	this := secure.Node{Name: r.hostName()}
	if this.Addr, err = netip.ParseAddr(host); err != nil && host != "" {
		this.Name = strings.ToLower(host)
	} else if host == "" {
		if this.Addr, err = localAddress(ctx, t.api.working); err != nil {
			return p, fmt.Errorf("find the address of this machine: %w", err)
		}
	}
	p.url = "https://" + net.JoinHostPort(cmp.Or(host, this.Addr.String()), strconv.Itoa(t.wantRecord.Port)) + "/"

	have := map[string][]byte{}
	for _, name := range pageFiles() {
		if have[name], err = r.Machine.Read(t.file(name)); err != nil {
			return p, err
		}
	}
	p.Page = secure.Page{WebConfig: have[secure.PageWebConfig], KeyPair: have[secure.PageKeyPair], Secrets: have[secure.PageSecrets]}
	if p.hasPassword = have[secure.PagePassword] != nil; p.hasPassword {
		if p.Password, err = secure.ParsePagePassword(t.file(secure.PagePassword), have[secure.PagePassword]); err != nil {
			return p, err
		}
	}

	p.Page, err = p.Completed(t.wantRecord.Cluster, this, r.Machine.Clock.Now())
	r.Redact.Add(p.Password)
	return p, err
}

// localAddress returns the address from which this machine reaches a URL. It sends no packet.
func localAddress(ctx context.Context, url string) (netip.Addr, error) {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	conn, err := dialer.DialContext(ctx, "udp", net.JoinHostPort(endpointOf(url)))
	if err != nil {
		return netip.Addr{}, err
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap().WithZone(""), nil
}

func pageFiles() []string {
	return []string{secure.PagePassword, secure.PageSecrets, secure.PageCA, secure.PageKeyPair, secure.PageWebConfig}
}

// files returns the files of the page of an instance.
func (p page) files(i instance) (files []machine.File) {
	if !p.hasPassword {
		password := i.privateFile(secure.PagePassword, []byte(p.Password+"\n"))
		password.Text = "write a new password for the status page to " + password.Path
		files = append(files, password)
	}

	ca := machine.File{Path: i.file(secure.PageCA), Data: p.CA, Mode: 0o644}
	pair := i.privateFile(secure.PageKeyPair, p.KeyPair)
	pair.Text = "write a certificate for " + p.url + " to " + pair.Path
	return append(files, i.privateFile(secure.PageSecrets, p.Secrets), ca, pair, i.privateFile(secure.PageWebConfig, p.WebConfig))
}
