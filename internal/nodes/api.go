package nodes

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/textfile"
)

const apiDialTimeout = 5 * time.Second

// A nodeAPI is the API of one node over HTTPS. If the node presents an unknown certificate, it reads the node's certificates over SSH and
// trusts them from then on.
type nodeAPI struct {
	fleet  *Fleet
	host   Host
	client func() (*pve.Client, error) // creates the client at the first call, and then returns the same one

	learning   sync.Mutex   // held while the certificates are read
	learnCount atomic.Int64 // how often the certificates have been read
}

// open creates the API client. The client logs in with the API token if one is configured, and otherwise with the password or with a ticket
// that root creates over SSH.
func (a *nodeAPI) open() (*pve.Client, error) {
	c := a.fleet.cfg
	trust, err := a.tlsConfig()
	if err != nil {
		return nil, err
	}

	ticketOverSSH := func(ctx context.Context) (pve.Secret, error) {
		out, err := a.fleet.Shell(a.host.Name).Run(ctx, makeTicket(c.User))
		return pve.NewSecret(strings.TrimSpace(out.Stdout)), err
	}
	auth := pve.Auth{
		User:         c.User,
		Password:     c.Password,
		SecondFactor: "use --transport ssh, which logs in over SSH as root",
		Ticket:       ticketOverSSH,
	}
	switch {
	case c.TokenID != "":
		auth = pve.Auth{TokenID: c.TokenID, TokenSecret: c.Token}
	case c.Tickets:
		auth.Password = pve.Secret{}
	}

	return pve.New(pve.Config{
		Endpoints: []string{"https://" + a.host.API},
		Auth:      auth,
		TLS:       trust,
		Dial:      a.dial,
		Timeout:   c.Timeout,
		Log:       c.Log,
		Now:       c.Now,
	})
}

// dial connects to the API. If SSH reaches the node through a jump host, dial tunnels through the SSH connection. Otherwise it connects
// directly. If the host of the API is an alias from the SSH configuration, it uses the real host name from there.
func (a *nodeAPI) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if s, ok := a.fleet.Shell(a.host.Name).(*sshShell); ok {
		name, jumps := s.route(ctx)
		if jumps {
			return a.fleet.Dial(ctx, a.host.Name, address)
		}
		if host, port, _ := net.SplitHostPort(address); host == a.host.SSH && name != "" {
			address = net.JoinHostPort(name, port)
		}
	}
	return (&net.Dialer{Timeout: apiDialTimeout}).DialContext(ctx, network, address)
}

// tlsConfig returns how the certificate of the API is verified, according to FleetConfig.Pin.
func (a *nodeAPI) tlsConfig() (pve.TLSConfig, error) {
	known := func(s tls.ConnectionState) error { return a.fleet.cfg.Certificates.verify(a.host.Name, s) }
	switch a.fleet.cfg.Pin {
	case PinCA:
		ca, err := textfile.ReadText(a.fleet.cfg.CAFile)
		return pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: ca}.Read}, err
	case PinFingerprint:
		pin, err := pve.ParseFingerprint(a.host.Fingerprint)
		if err != nil {
			return pve.TLSConfig{}, fmt.Errorf("no valid fingerprint of its certificate in the file: `pvenode cert info` on the node shows it")
		}
		return pve.TLSConfig{Verify: func(s tls.ConnectionState) error {
			if pve.CheckPin(s, pin) == nil {
				return nil
			}
			// A node gets a new certificate when it joins a cluster, so the fingerprint can be outdated. Accept a known certificate too.
			return known(s)
		}}, nil
	}
	return pve.TLSConfig{Verify: known}, nil
}

func (a *nodeAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	c, err := a.client()
	if err != nil {
		return fmt.Errorf("%s: %w", a.host.Name, err)
	}

	reads := a.learnCount.Load()
	err = c.Do(ctx, method, path, p, out)
	if pve.IsKind(err, pve.TLS) && a.fleet.cfg.Pin != PinCA && ctx.Err() == nil {
		// The certificate is not known: this is the first contact, or the node has a new one. The request was not sent, so it is safe to
		// repeat it.
		if err := a.learnCertificates(ctx, reads); err != nil {
			return err
		}
		err = c.Do(ctx, method, path, p, out)
	}

	if method != http.MethodGet && pve.IsKind(err, pve.Unauthorized) && ctx.Err() == nil {
		// The API has refused a write: the ticket was too old, or the node has joined a cluster that signs tickets with another key. The
		// write was not carried out. After such an error the client logs in again, but it repeats only reads. So repeat the write here.
		err = c.Do(ctx, method, path, p, out)
	}

	if id := a.fleet.cfg.TokenID; id != "" && pve.IsKind(err, pve.Forbidden) {
		err = fmt.Errorf("%w (the API token %s does not have this right; to create a cluster, join nodes or create OSDs, set spec.access.api.password instead)", err, id)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", a.host.Name, err)
	}
	return err
}
