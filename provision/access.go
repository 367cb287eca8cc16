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
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/spec"
)

// A Connection has the connection settings that come from flags and from this machine. They add to spec.access of the cluster file.
type Connection struct {
	Via       string // nodes.ViaAPI or nodes.ViaSSH
	AgentSock string // SSH_AUTH_SOCK
	StateDir  string
	Tickets   bool                        // log in to the API with tickets that root creates over SSH
	Confirm   func([]nodes.HostKey) error // is called with unknown SSH host keys; an error rejects them
	Now       func() time.Time
	Log       *slog.Logger

	SSHPassword string // is used if the cluster file has no password for SSH
}

// Connect prepares the connections to all nodes of the cluster file c, and reads the passwords, tokens and keys for the logins. It does not
// connect yet.
func Connect(ctx context.Context, c *spec.Cluster, r spec.Resolver, redact *ui.Redactor, o Connection) (*nodes.Fleet, error) {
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
	if ssh.Password == "" && user == "root@pam" && ssh.User == "root" { // root@pam is the Linux user root, so both have one password
		ssh.Password = password
	}
	if ssh.Password == "" && o.SSHPassword != "" {
		ssh.Password = o.SSHPassword
		redact.Add(ssh.Password)
	}

	file := ""
	if c.Metadata.Name != "" { // for new machines there is no cluster name yet, and their certificates are not saved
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

// accessSecrets reads the secrets in spec.access of the cluster file, and adds them to the redactor.
type accessSecrets struct {
	resolver spec.Resolver
	redact   *ui.Redactor
}

// read returns the value of a secret, or "" if the cluster file does not set it. path is its key below spec.access, for errors.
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

// token returns the ID and the secret of the API token. Both are "" if the cluster file has no token.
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

// ssh returns the SSH settings, with the key and the passwords that the cluster file refers to.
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

	if in, ok := a.resolver.(*Terminal); ok && ui.IsTerminal(in.In) {
		ssh.Ask = func(question string) (string, error) {
			answer, err := in.Prompt(ctx, question)
			a.redact.Add(answer)
			return answer, err
		}
	}
	return ssh, nil
}

// hosts returns the addresses of the API and of SSH for each node of the cluster file.
func hosts(c *spec.Cluster) []nodes.Host {
	var out []nodes.Host
	for _, n := range c.Spec.Nodes {
		addr := n.Host()
		ssh := addr // without a port, the one in ssh_config(5) applies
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
