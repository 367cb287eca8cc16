package connect

import (
	"cmp"
	"context"
	"net"
	"strconv"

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
	if err := secure.CheckPageHost(host); err != nil {
		return usage("--page-address: " + err.Error())
	}
	return nil
}

// newPage returns the page of the instance after this run. By default its link has an IP address, because a phone seldom resolves the
// name of this machine.
func (r *Run) newPage(ctx context.Context, t *target) (p page, err error) {
	host := t.wantRecord.PageAddress
	this := secure.PageNode(r.hostName(), host)
	if host == "" {
		if this.Addr, err = secure.LocalAddress(ctx, net.JoinHostPort(endpointOf(t.api.working))); err != nil {
			return p, err
		}
	}
	p.url = "https://" + net.JoinHostPort(cmp.Or(host, this.Addr.String()), strconv.Itoa(t.wantRecord.Port)) + "/"

	if p.Page, err = secure.ReadPage(t.dir(), r.Machine.Read); err != nil {
		return p, err
	}
	p.hasPassword = p.Password != ""

	p.Page, err = p.Completed(t.wantRecord.Cluster, this, r.Machine.Clock.Now())
	r.Redact.Add(p.Password)
	return p, err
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
