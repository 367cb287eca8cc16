package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// A Connection contains what the flags and this machine add to the access section of the file.
type Connection struct {
	Via       string // nodes.ViaAPI or nodes.ViaSSH
	AgentSock string // SSH_AUTH_SOCK
	StateDir  string
	Tickets   bool                        // use SSH as root to log in to the API
	Confirm   func([]nodes.HostKey) error // returns an error unless new host keys are correct
	Now       func() time.Time
	Log       *slog.Logger

	SSHPassword string // is used if the file has none
}

// Connect prepares the connections to all nodes of the file, and reads the secrets for them. It does not connect yet.
func Connect(ctx context.Context, c *spec.Cluster, r spec.Resolver, redact *engine.Redactor, o Connection) (*nodes.Fleet, error) {
	access := c.Spec.Access
	secrets := accessSecrets{resolver: r, redact: redact}
	password, err := secrets.read(ctx, "api.password", access.API.Password)
	if err != nil {
		return nil, err
	}
	var tokenID, token string
	if password == "" {
		if tokenID, token, err = secrets.token(ctx, access.API.Token); err != nil {
			return nil, err
		}
	}

	ssh, err := secrets.ssh(ctx, access.SSH)
	if err != nil {
		return nil, err
	}
	if access.SSH.Agent {
		ssh.AgentSock = o.AgentSock
	}
	user := cmp.Or(access.API.User, "root@pam")
	if ssh.Password == "" && user == "root@pam" && ssh.User == "root" { // the same account
		ssh.Password = password
	}
	if ssh.Password == "" && o.SSHPassword != "" {
		ssh.Password = o.SSHPassword
		redact.Add(ssh.Password)
	}

	file := ""
	if c.Metadata.Name != "" { // new machines have no cluster yet
		file = filepath.Join(o.StateDir, c.Metadata.Name, "certificates.pem")
	}
	certificates, err := nodes.OpenCertificates(file)
	if err != nil {
		return nil, err
	}

	hasNoAPILogin := password == "" && token == ""
	return nodes.NewFleet(nodes.FleetConfig{
		Hosts:        hosts(c),
		Via:          o.Via,
		User:         user,
		Password:     pve.NewSecret(password),
		TokenID:      tokenID,
		Token:        pve.NewSecret(token),
		Tickets:      o.Tickets || hasNoAPILogin,
		Pin:          cmp.Or(access.API.TLS.Pin, nodes.PinFirstUse),
		CAFile:       Home(access.API.TLS.CAFile),
		Certificates: certificates,
		Confirm:      o.Confirm,
		SSH:          ssh,
		Now:          o.Now,
		Log:          o.Log,
	})
}

// accessSecrets reads the secrets of the access section, and adds them to the redactor.
type accessSecrets struct {
	resolver spec.Resolver
	redact   *engine.Redactor
}

// read returns a secret, or "" if the file has none. path is its place below spec.access.
func (a accessSecrets) read(ctx context.Context, path string, s spec.Secret) (string, error) {
	if s.IsZero() {
		return "", nil
	}
	value, err := s.Resolve(ctx, a.resolver)
	if err != nil {
		return "", fmt.Errorf("spec.access.%s: %w", path, err)
	}
	a.redact.Add(value)
	return value, nil
}

// token returns the two parts of the API token, or nothing if the file has none.
func (a accessSecrets) token(ctx context.Context, s spec.Secret) (id, secret string, err error) {
	text, err := a.read(ctx, "api.token", s)
	if err != nil || text == "" {
		return "", "", err
	}
	id, secret, err = pve.ParseToken(text)
	a.redact.Add(secret)
	if err != nil && !errors.Is(err, pve.ErrTokenForm) {
		return "", "", fmt.Errorf("spec.access.api.token: %s: %w", s.Source(), err)
	}
	user, name, _ := strings.Cut(id, "!")
	if name == "" || !strings.Contains(user, "@") {
		return "", "", errors.New("spec.access.api.token: not a valid API token: write USER@REALM!ID=SECRET")
	}
	return id, secret, nil
}

// ssh returns the settings of SSH with their secrets.
func (a accessSecrets) ssh(ctx context.Context, access spec.SSHAccess) (ssh nodes.SSHConfig, err error) {
	ssh = nodes.SSHConfig{User: cmp.Or(access.User, "root"), Command: access.Command}
	if ssh.Passphrase, err = a.read(ctx, "ssh.keyPassphrase", access.KeyPassphrase); err != nil {
		return ssh, err
	}
	if ssh.Password, err = a.read(ctx, "ssh.password", access.Password); err != nil {
		return ssh, err
	}

	if client, err := exec.LookPath("ssh"); err == nil {
		ssh.Client = []string{client}
	} else {
		ssh.KeyFiles = []string{"~/.ssh/id_rsa", "~/.ssh/id_ecdsa", "~/.ssh/id_ed25519"} // the defaults of ssh(1)
	}
	if access.KnownHosts != "" {
		ssh.KnownHosts = []string{Home(access.KnownHosts), "/etc/ssh/ssh_known_hosts"}
	}
	if access.KeyFile != "" {
		if ssh.Key, err = textfile.ReadText(Home(access.KeyFile)); err != nil {
			return ssh, fmt.Errorf("spec.access.ssh.keyFile: %w", err)
		}
	}

	if in, ok := a.resolver.(*Terminal); ok && IsTerminal(in.In) {
		ssh.Ask = func(question string) (string, error) {
			answer, err := in.Prompt(ctx, question)
			a.redact.Add(answer)
			return answer, err
		}
	}
	return ssh, nil
}

// hosts returns where the API and SSH of each node are reached.
func hosts(c *spec.Cluster) []nodes.Host {
	var out []nodes.Host
	for _, n := range c.Spec.Nodes {
		addr := n.Host()
		ssh := addr // with the port of ssh_config(5)
		if port := c.Spec.Access.SSH.Port; port != 0 {
			ssh = net.JoinHostPort(addr, strconv.Itoa(port))
		}
		out = append(out, nodes.Host{
			Name: n.Name, HostKey: n.HostKey, Fingerprint: n.Fingerprint,
			API: cmp.Or(n.Endpoint.API, net.JoinHostPort(addr, pve.DefaultPort)),
			SSH: cmp.Or(n.Endpoint.SSH, ssh),
		})
	}
	return out
}
