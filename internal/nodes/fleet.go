package nodes

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// The values of FleetConfig.Pin, which selects how the certificate of a node is verified.
const (
	PinCA          = "ca"
	PinFingerprint = "fingerprint"
	PinFirstUse    = "trust-on-first-use" // read the certificate over SSH; the user confirms only the SSH host key, once
)

// The transports for requests to the API of Proxmox VE: HTTPS, or pvesh over SSH.
const (
	ViaAPI = "api"
	ViaSSH = "ssh"
)

// A Host has the addresses of a node, and the fingerprints that identify it.
type Host struct {
	Name        string
	API         string // host:port
	SSH         string // host:port
	HostKey     string // SHA256:…; with "", the key in known_hosts is used
	Fingerprint string // of the API's certificate, for PinFingerprint
}

// A FleetConfig says how to reach the nodes and how to log in.
type FleetConfig struct {
	Hosts    []Host
	Via      string // ViaAPI or ViaSSH
	User     string // of the API: root@pam
	Password pve.Secret
	TokenID  string     // of an API token instead of user and password
	Token    pve.Secret // the secret of the API token
	Tickets  bool       // log in to the API with tickets that root creates over SSH, instead of with Password
	Pin      string     // PinCA, PinFingerprint or PinFirstUse
	CAFile   string     // for PinCA
	// Certificates are the known certificates; nil starts without any.
	Certificates *Certificates
	// Confirm asks whether unknown host keys or certificates are correct, and returns nil if they are. If Confirm is nil, all unknown keys
	// are refused.
	Confirm func([]HostKey) error
	SSH     SSHConfig
	Timeout time.Duration // of one API request; default 60 s, because adding a storage waits until it is connected
	Now     func() time.Time
	Log     *slog.Logger
}

// A Fleet is the Set of real nodes. It connects when a node is first used.
type Fleet struct {
	cfg          FleetConfig
	apis         map[string]pve.API
	shells       map[string]Shell
	unknownHosts sync.Once
}

// NewFleet checks the configuration and returns the Fleet. It does not connect yet.
func NewFleet(c FleetConfig) (*Fleet, error) {
	if c.Now == nil {
		c.Now = time.Now
	}
	c.Timeout = cmp.Or(c.Timeout, 60*time.Second)
	c.Certificates = cmp.Or(c.Certificates, &Certificates{})

	f := &Fleet{cfg: c, apis: map[string]pve.API{}, shells: map[string]Shell{}}
	for _, h := range c.Hosts {
		f.shells[h.Name] = f.newShell(h)
		switch c.Via {
		case ViaSSH:
			f.apis[h.Name] = pvesh{f.shells[h.Name]}
		case ViaAPI:
			if _, _, err := net.SplitHostPort(h.API); err != nil {
				return nil, fmt.Errorf("node %s: address of the API %q: %w", h.Name, h.API, err)
			}
			api := &nodeAPI{fleet: f, host: h}
			api.client = sync.OnceValues(api.open)
			f.apis[h.Name] = api
		default:
			return nil, fmt.Errorf("transport %q is not valid: use %s or %s", c.Via, ViaAPI, ViaSSH)
		}
	}
	return f, nil
}

// UseHTTPS sends all further requests to the API of a node over HTTPS, in a Fleet that was made for ViaSSH. A request then takes
// milliseconds, and each start of pvesh takes 2 s. If a test request fails, nothing changes. No other call may run at the same time.
func (f *Fleet) UseHTTPS(ctx context.Context, node string) error {
	i := slices.IndexFunc(f.cfg.Hosts, func(h Host) bool { return h.Name == node })
	if i < 0 {
		return unknownNode(node).err()
	}
	ctx, cancel := context.WithTimeout(ctx, httpsTestTimeout)
	defer cancel()

	// Only a server with a certificate that the node has shown over SSH gets the login of root. The user is never asked for another one.
	certs, err := readCertificates(ctx, f.Shell(node))
	if err != nil {
		return err
	}
	if err := f.cfg.Certificates.add(certs...); err != nil {
		return err
	}
	api := &nodeAPI{fleet: f, host: f.cfg.Hosts[i]}
	api.client = sync.OnceValues(api.open)
	api.learnCount.Add(1)

	client, err := api.client()
	if err != nil {
		return err
	}
	if _, err := pve.Read[pve.Version](ctx, client, "/version"); err != nil {
		_ = client.Close() // the error is always nil
		return err
	}
	f.apis[node] = api
	return nil
}

// httpsTestTimeout limits the time that UseHTTPS loses behind a firewall that drops packets.
const httpsTestTimeout = 10 * time.Second

// API returns the API of a node. For a node that is not among the hosts, each request fails.
func (f *Fleet) API(node string) pve.API {
	if a := f.apis[node]; a != nil {
		return a
	}
	return unknownNode(node)
}

// Shell returns the Shell of a node. For a node that is not among the hosts, each command fails.
func (f *Fleet) Shell(node string) Shell {
	if s := f.shells[node]; s != nil {
		return s
	}
	return unknownNode(node)
}

// APIPassword returns the configured password of the API, or "".
func (f *Fleet) APIPassword() string { return f.cfg.Password.Reveal() }

// SSHPassword returns the configured password of SSH, or "".
func (f *Fleet) SSHPassword() string { return f.cfg.SSH.Password }

// Close closes all connections. It always returns nil.
func (f *Fleet) Close() error {
	for name := range f.apis {
		if a, ok := f.apis[name].(*nodeAPI); ok {
			if c, err := a.client(); err == nil {
				_ = c.Close() // the error is always nil
			}
		}
		if s, ok := f.shells[name].(*sshShell); ok {
			s.close()
		}
	}
	return nil
}

// An unknownNode is the API and the Shell of a node that is not in the cluster file. Each call returns an error.
type unknownNode string

func (n unknownNode) err() error { return fmt.Errorf("node %s is not in the cluster file", string(n)) }

func (n unknownNode) Do(context.Context, string, string, pve.Params, any) error { return n.err() }

func (n unknownNode) Run(context.Context, Command) (Output, error) { return Output{}, n.err() }
