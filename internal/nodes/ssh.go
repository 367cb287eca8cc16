package nodes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/wait"
)

// An SSHConfig has the ways to log in. With Command, that program is used instead of the built-in client.
type SSHConfig struct {
	User       string
	AgentSock  string // SSH_AUTH_SOCK, "" for none
	Key        []byte // a private key, PEM
	Passphrase string // of Key
	Password   string
	KnownHosts []string // files
	Command    []string // such as ssh -J jump
	// Client is ssh(1), whose configuration files apply: ports, jump hosts, keys. With nil, none apply.
	Client []string
	// KeyFiles are tried if there is no Client, which would name them. They need not exist.
	KeyFiles []string
	// Ask asks the user for a password or passphrase. It is nil without a terminal.
	Ask func(question string) (string, error)
}

const (
	sshDialTimeout       = 10 * time.Second
	sshKeepAliveInterval = 15 * time.Second
	sshKeepAliveTimeout  = 60 * time.Second // without an answer, until a connection is closed
	sshKillTimeout       = 5 * time.Second  // for a command to end after its context
	sshMaxSessions       = 8                // at the same time; OpenSSH allows 10 (MaxSessions)
	sshSessionTries      = 50               // to open another session
	sshSessionPause      = 100 * time.Millisecond
)

// The pauses after a failed connection. During a pause, each command gets the same error, because OpenSSH refuses clients
// that connect too often (PerSourcePenalties).
const (
	sshFirstPause = 2 * time.Second
	sshMaxPause   = 15 * time.Second

	sshRefusedPause = 20 * time.Second // longer than the penalty for all keys of a login
)

// An sshShell is the SSH connection to a node. It is made at the first command, and again after it was lost.
type sshShell struct {
	fleet                               *Fleet
	name                                string
	sessions                            chan struct{}
	keepAliveInterval, keepAliveTimeout time.Duration // of keepalives

	mu       sync.Mutex // held while connecting
	host     Host
	options  sshOptions // nil before the first connection
	client   *ssh.Client
	dropped  error         // why the last connection was closed
	failed   error         // of the last attempt to connect
	pause    time.Duration // after it
	pauseEnd time.Time     // the end of the pause
}

func (f *Fleet) newShell(h Host) Shell {
	if len(f.cfg.SSH.Command) > 0 {
		return &externalShell{cfg: f.cfg.SSH, host: h}
	}
	return &sshShell{
		fleet:             f,
		name:              h.Name,
		host:              h,
		sessions:          make(chan struct{}, sshMaxSessions),
		keepAliveInterval: sshKeepAliveInterval,
		keepAliveTimeout:  sshKeepAliveTimeout,
	}
}

// Dial connects to a TCP address from a node, through the SSH connection.
func (f *Fleet) Dial(ctx context.Context, node, address string) (net.Conn, error) {
	s, ok := f.Shell(node).(*sshShell)
	if !ok {
		return nil, errors.New("this is not possible with spec.access.ssh.command: remove it from the cluster file")
	}
	client, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	return client.DialContext(ctx, "tcp", address)
}

func (s *sshShell) Run(ctx context.Context, c Command) (Output, error) {
	lost := func(err error) error { return &LostError{s.name, "`" + c.String() + "`", err} }
	select {
	case s.sessions <- struct{}{}:
		defer func() { <-s.sessions }()
	case <-ctx.Done():
		return Output{}, lost(ctx.Err())
	}

	session, client, err := s.session(ctx)
	if err != nil {
		return Output{}, err
	}

	var stdout, stderr bytes.Buffer
	session.Stdin = bytes.NewReader(c.Stdin)
	session.Stdout = &stdout
	session.Stderr = &stderr
	done := make(chan error, 1)
	go func() { done <- session.Run(commandLine(c)) }()

	select {
	case err = <-done:
	case <-ctx.Done():
		_ = session.Signal(ssh.SIGTERM) // many servers ignore it; Close ends the session
		_ = session.Close()
		select {
		case <-done:
		case <-time.After(sshKillTimeout): // the server does not react, so only closing the connection ends session.Run
			s.drop(client, nil)
			<-done
		}
		return Output{}, lost(ctx.Err())
	}

	var exit *ssh.ExitError
	switch {
	case err == nil:
		return commandResult(s.name, c, stdout.String(), stderr.String(), 0)
	case errors.As(err, &exit):
		return commandResult(s.name, c, stdout.String(), stderr.String(), exit.ExitStatus())
	}
	return Output{Stderr: stderr.String()}, lost(s.drop(client, err))
}

// outputMark is a line before the output of each command. What the login shell prints before it is no output: many people
// greet themselves in .bashrc, which bash also reads for a command over SSH.
const outputMark = "quorate: output"

// commandLine returns the text for the login shell of the node, which can also be zsh, fish or csh. Some outputs are translated,
// so it sets the language.
func commandLine(c Command) string {
	return "echo " + quote(outputMark) + "; exec env LANGUAGE= LC_ALL=C.UTF-8 " + c.Line()
}

func commandResult(node string, c Command, stdout, stderr string, code int) (Output, error) {
	before, after, ran := strings.Cut(stdout, outputMark+"\n")
	out := Output{Stdout: after, Stderr: stderr}
	switch {
	case !ran:
		text := strings.Join(strings.Fields(before+" "+stderr), " ")
		return Output{}, &ShellError{node, fmt.Sprintf("%.200s", text)}
	case code != 0:
		return out, &CommandError{node, c.String(), code, stderr}
	}
	return out, nil
}

// session opens a session. A connection that was lost since its last use is replaced.
func (s *sshShell) session(ctx context.Context) (session *ssh.Session, client *ssh.Client, err error) {
	for range 2 {
		if client, err = s.open(ctx); err != nil {
			return nil, nil, err
		}

		// NewSession has no context, and a node without power does not refuse it.
		opened := client // a return sets client to nil while this function can still run
		stop := context.AfterFunc(ctx, func() { s.drop(opened, nil) })
		// A server counts a session for a moment after its end.
		policy := wait.Policy{Tries: sshSessionTries, Pauses: []time.Duration{sshSessionPause}, Again: isError[*ssh.OpenChannelError]}
		err = wait.Retry(ctx, policy, func(context.Context) (err error) {
			session, err = client.NewSession()
			return err
		})

		contextEnded := !stop()
		switch {
		case contextEnded:
			return nil, nil, &LostError{s.name, "open an SSH session", ctx.Err()}
		case err == nil:
			return session, client, nil
		case isError[*ssh.OpenChannelError](err):
			return nil, nil, &LostError{s.name, "open an SSH session", err}
		}
		s.drop(client, nil)
	}
	return nil, nil, &LostError{s.name, "open an SSH session", err}
}

// keepAlive closes the connection of a node that hangs. Otherwise a command would never end.
func (s *sshShell) keepAlive(client *ssh.Client) {
	closed := make(chan struct{})
	go func() {
		_ = client.Wait()
		close(closed)
	}()
	for {
		select {
		case <-closed:
			return
		case <-time.After(s.keepAliveInterval):
		}

		late := time.AfterFunc(s.keepAliveTimeout, func() {
			s.drop(client, fmt.Errorf("no answer for %s: the node hangs, or its network has failed", s.keepAliveTimeout))
		})
		_, _, _ = client.SendRequest("keepalive@openssh.com", true, nil) // a refusal is an answer too
		late.Stop()
	}
}

func (s *sshShell) open(ctx context.Context) (*ssh.Client, error) {
	s.fleet.unknownHosts.Do(func() {
		s.fleet.confirmUnknownHosts(ctx, func(other *sshShell, confirm func(HostKey) error) {
			other.mu.Lock()
			defer other.mu.Unlock()
			if _, err := other.connect(ctx, confirm); Passing(err) && other.host.HostKey != "" {
				// The user has confirmed the key, but the server has closed the connection meanwhile. Connect again without a pause.
				other.pauseEnd = time.Time{}
			}
		})
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.connect(ctx, func(key HostKey) error { return s.fleet.confirm(key) })
}

// connect makes the connection if there is none. s.mu is held.
func (s *sshShell) connect(ctx context.Context, confirm func(HostKey) error) (*ssh.Client, error) {
	if s.client != nil {
		return s.client, nil
	}
	if s.failed != nil {
		isPermanent := !Passing(s.failed) && !s.keyRefused(s.failed)
		if isPermanent || s.fleet.cfg.Now().Before(s.pauseEnd) {
			return nil, s.failed
		}
	}

	client, err := s.dial(ctx, confirm)
	if err != nil {
		if ctx.Err() == nil { // else the node may be reachable
			s.pause = min(max(2*s.pause, sshFirstPause), sshMaxPause)
			if s.keyRefused(err) {
				s.pause = sshRefusedPause
			}
			s.failed = err
			s.pauseEnd = s.fleet.cfg.Now().Add(s.pause)
		}
		return nil, err
	}

	s.client = client
	s.dropped = nil
	s.failed = nil
	s.pause = 0
	go s.keepAlive(client)
	return client, nil
}

// keyRefused reports whether a login without a password has failed. A node that boots refuses each key until /etc/pve is
// mounted, because authorized_keys is there. A wrong password is not tried again.
func (s *sshShell) keyRefused(err error) bool {
	return isError[*LoginError](err) && s.fleet.cfg.SSH.Password == "" && s.fleet.cfg.SSH.Ask == nil
}

// resolve reads the options for the node. s.host.SSH gets a port.
func (s *sshShell) resolve(ctx context.Context) error {
	if s.options != nil {
		return nil
	}
	o, err := s.fleet.cfg.SSH.readOptions(ctx, s.host)
	if err != nil {
		return &LoginError{s.name, s.host.SSH, err}
	}
	s.options = o
	s.host.SSH = o.address()
	return nil
}

// route returns the host name or address of the node, and whether it is behind a jump host.
func (s *sshShell) route(ctx context.Context) (name string, jumps bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resolve(ctx) != nil {
		return "", false
	}
	return s.options.first("hostname"), s.options.proxy(s.fleet.cfg.SSH) != nil
}

// hasKnownKey returns whether a host key of the node is known, or whether this cannot be found out.
func (s *sshShell) hasKnownKey(ctx context.Context) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resolve(ctx) != nil {
		return true
	}
	k := readKnownKeys(s.fleet.cfg.SSH.KnownHosts, s.host, s.options.first("hostkeyalias"))
	return len(k.keys)+len(k.others) > 0
}

func (s *sshShell) dial(ctx context.Context, confirm func(HostKey) error) (*ssh.Client, error) {
	if err := s.resolve(ctx); err != nil {
		return nil, err
	}
	cfg := s.fleet.cfg.SSH
	addr := s.host.SSH

	// The handshake has a time limit. It must not run while the user checks a host key or types a password.
	var handshakeTimer *time.Timer
	pauseTimer := func() (restart func()) {
		handshakeTimer.Stop()
		return func() { handshakeTimer.Reset(sshDialTimeout) }
	}
	if ask := cfg.Ask; ask != nil {
		cfg.Ask = func(question string) (string, error) {
			restart := pauseTimer()
			defer restart()
			return ask(question)
		}
	}
	confirmAndRemember := func(key HostKey) error {
		restart := pauseTimer()
		defer restart()
		err := confirm(key)
		if err == nil {
			s.host.HostKey = key.Fingerprint // the next connection does not ask again
		}
		return err
	}

	auth, closeAgent, err := cfg.auth(s.options)
	if err != nil {
		return nil, &LoginError{s.name, addr, err}
	}
	defer closeAgent()

	conn, err := s.dialServer(ctx)
	if err != nil {
		return nil, &LostError{s.name, "connect over SSH to " + addr, withoutAddress(err)}
	}
	// NewClientConn takes no context. Closing the connection is the only way to end it.
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	handshakeTimer = time.AfterFunc(sshDialTimeout, func() { _ = conn.Close() })
	defer handshakeTimer.Stop()

	known := readKnownKeys(cfg.KnownHosts, s.host, s.options.first("hostkeyalias"))
	var untrusted error
	c, channels, requests, err := ssh.NewClientConn(conn, addr, &ssh.ClientConfig{
		User:              cfg.User,
		Auth:              auth,
		HostKeyAlgorithms: known.algorithms(),
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			untrusted = known.verify(key, confirmAndRemember)
			return untrusted
		},
	})
	if contextEnded := !stop(); contextEnded && err == nil {
		err = ctx.Err()
	}
	if err == nil {
		return ssh.NewClient(c, channels, requests), nil
	}

	_ = conn.Close()
	if untrusted != nil {
		return nil, untrusted
	}
	return nil, handshakeError(s.name, addr, err)
}

// handshakeError converts the error of an SSH handshake to a *LoginError if the server has refused the login, and to a *LostError
// otherwise. x/crypto has no error type for a refused login, so the text decides.
func handshakeError(node, addr string, err error) error {
	text := err.Error()
	if strings.Contains(text, "unable to authenticate") || strings.Contains(text, "Too many authentication failures") {
		return &LoginError{node, addr, err}
	}

	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		err = fmt.Errorf("%w: the server closed the connection immediately; after failed logins, OpenSSH refuses this machine for up to 10 minutes", err)
	}
	return &LostError{node, "log in over SSH to " + addr, err}
}

// dialServer connects to the port of the SSH server, through the jump host if there is one.
func (s *sshShell) dialServer(ctx context.Context) (net.Conn, error) {
	if proxy := s.options.proxy(s.fleet.cfg.SSH); proxy != nil {
		return dialProxy(proxy)
	}
	return (&net.Dialer{Timeout: sshDialTimeout}).DialContext(ctx, "tcp", s.host.SSH)
}

// drop closes a connection that no longer works. It returns why it was dropped first: why, or the reason of keepAlive.
func (s *sshShell) drop(c *ssh.Client, why error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.client == c {
		s.client = nil
		s.dropped = why
	}
	_ = c.Close()
	if s.dropped != nil {
		return s.dropped
	}
	return why
}

func (s *sshShell) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.client != nil {
		_ = s.client.Close() // it may be lost already
		s.client = nil
	}
}
