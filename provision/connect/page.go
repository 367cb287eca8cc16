package connect

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
)

func checkPageAddress(host string) error {
	if err := secure.CheckPageHost(host); err != nil {
		return usage("--page-address: " + err.Error())
	}
	return nil
}

// choosePage sets the site of the run, and what it shares with the others.
func (r *Run) choosePage(ctx context.Context, t *target, all []instance) (err error) {
	if t.shared, err = r.readInstallation(ctx, all); err != nil {
		return err
	}
	this, err := r.choosePageAddress(ctx, t)
	if err != nil {
		return err
	}

	page, err := secure.ReadPage(t.dir(), r.Machine.Read)
	if err != nil {
		return err
	}
	hasPassword := page.Password != ""
	others := t.shared.besides(t.instance)
	if k := slices.IndexFunc(others, func(s site) bool { return s.page.Covers(this) }); k >= 0 && !page.Covers(this) {
		if page, err = page.WithCAOf(others[k].page); err != nil {
			return err
		}
	}
	if page, err = page.Completed(t.wantRecord.Cluster, this, r.Machine.Clock.Now()); err != nil {
		return err
	}
	r.Redact.Add(page.Password)

	rec := t.wantRecord
	url := "https://" + net.JoinHostPort(cmp.Or(rec.PageAddress, this.Addr.String()), strconv.Itoa(rec.Port)) + "/"
	own, err := newSite(t.instance, stack.Exporter{Cluster: rec.Cluster, Port: rec.Port, PageURL: url}, page)
	if err != nil {
		return err
	}
	own.hasPassword = hasPassword
	return r.join(&t.shared, own)
}

// choosePageAddress returns whom the certificate is for. By default the link has an IP address, because a phone seldom resolves the name
// of this machine. A further cluster gets the address of the first page, also if this machine reaches it through another network.
func (r *Run) choosePageAddress(ctx context.Context, t *target) (this secure.Node, err error) {
	rec := &t.wantRecord
	isFurther := t.record == nil && len(t.shared.sites) > 0
	if isFurther {
		rec.PageAddress = cmp.Or(rec.PageAddress, t.shared.sites[0].record.PageAddress)
	}
	this = secure.PageNode(r.hostName(), rec.PageAddress)
	if rec.PageAddress != "" {
		return this, nil
	}

	if this.Addr, err = secure.LocalAddress(ctx, net.JoinHostPort(endpointOf(t.api.working))); err != nil || !isFurther {
		return this, err
	}
	if first := hostOf(t.shared.sites[0].PageURL); first != this.Addr.String() && r.Machine.IsOwnHost(ctx, first) {
		rec.PageAddress = first
		this = secure.PageNode(r.hostName(), first)
	}
	return this, nil
}

// site returns the instance of the run with its page.
func (t *target) site() site { return t.shared.sites[t.shared.index(t.instance)] }

func pageFiles() []string {
	return []string{secure.PagePassword, secure.PageSecrets, secure.PageCA, secure.PageKeyPair, secure.PageWebConfig}
}

// filesOfPage returns the files of the page of a site.
func (in installation) filesOfPage(s site) (files []machine.File) {
	if !s.hasPassword {
		password := s.privateFile(secure.PagePassword, []byte(s.page.Password+"\n"))
		password.Text = "write a new password for the status page to " + password.Path
		if password.Path != in.passwordFile {
			password.Text = "write a new password for Prometheus to " + password.Path
		}
		files = append(files, password)
	}

	ca := machine.File{Path: s.file(secure.PageCA), Data: s.page.CA, Mode: 0o644}
	pair := s.privateFile(secure.PageKeyPair, s.page.KeyPair)
	pair.Text = "write a certificate for " + s.PageURL + " to " + pair.Path
	secrets, web := s.privateFile(secure.PageSecrets, s.page.Secrets), s.privateFile(secure.PageWebConfig, s.page.WebConfig)
	return append(files, secrets, ca, pair, web, in.sitesFile(s))
}
