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

	"github.com/quorate/quorate/internal/text/shellquote"
	"github.com/quorate/quorate/internal/wait"
)

// An SSHConfig says how to log in over SSH. If Command is set, that program is used instead of the built-in client.
type SSHConfig struct {
	User       string
	AgentSock  string // SSH_AUTH_SOCK, "" for none
	Key        []byte // a private key, PEM
	Passphrase string // of Key
	Password   string
	KnownHosts []string // the paths of known_hosts files; new keys are added to the first one
	Command    []string // such as ssh -J jump
	// Client is the command line of ssh(1). The built-in client runs it to read the user's SSH configuration (ports, jump hosts, keys), and
	// to connect through jump hosts. If Client is nil, no SSH configuration applies.
	Client []string
	// KeyFiles are the private keys to try if Client is nil. Otherwise the SSH configuration names the keys. The files need not exist.
	KeyFiles []string
	// Ask asks the user for a password or passphrase. It is nil without a terminal.
	Ask func(question string) (string, error)
}

const (
	sshDialTimeout       = 10 * time.Second
	sshKeepAliveInterval = 15 * time.Second
	sshKeepAliveTimeout  = 60 * time.Second // the connection is closed if a keepalive gets no answer for this long
	sshKillTimeout       = 5 * time.Second  // how long a cancelled command may take to end
	sshMaxSessions       = 8                // at the same time on one connection; OpenSSH allows 10 (MaxSessions)
	sshSessionTries      = 50               // attempts to open a session while the server refuses further ones
	sshSessionPause      = 100 * time.Millisecond
)

// After a failed attempt to connect, there is a pause before the next one, because OpenSSH blocks clients that connect too often
// (PerSourcePenalties). During the pause, each command fails with the last error. The pause doubles from sshFirstPause to sshMaxPause.
const (
	sshFirstPause = 2 * time.Second
	sshMaxPause   = 15 * time.Second

	// sshRefusedPause is the pause after the server has refused all keys. It is longer than the penalty of OpenSSH for such a login.
	sshRefusedPause = 20 * time.Second
)

// An sshShell is the SSH connection to a node. It connects at the first command, and again after the connection was lost.
type sshShell struct {
	fleet                               *Fleet
	name                                string
	sessions                            chan struct{}
	keepAliveInterval, keepAliveTimeout time.Duration

	mu       sync.Mutex // held while connecting
	host     Host
	options  sshOptions // nil before the first connection
	client   *ssh.Client
	dropped  error         // why the last connection was closed
	failed   error         // of the last attempt to connect
	pause    time.Duration // the length of the pause after that attempt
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

// Dial opens a TCP connection from a node to address, and tunnels it through the SSH connection to that node.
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

	stdout := NewOutputBuffer(c)
	var stderr bytes.Buffer
	session.Stdin = bytes.NewReader(c.Stdin)
	session.Stdout = stdout
	session.Stderr = &stderr
	done := make(chan error, 1)
	go func() { done <- session.Run(commandLine(c)) }()

	select {
	case err = <-done:
	case <-ctx.Done():
		_ = session.Signal(ssh.SIGTERM) // many servers ignore signals, so close the session too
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

// outputMark is printed as a line before the output of each command. Text before the mark comes from the login shell and is discarded: many
// users print a greeting in .bashrc, which bash also reads for a command over SSH.
const outputMark = "quorate: output"

// commandLine returns the line that the login shell of the node runs for c. Its syntax must also work in zsh, fish and csh. It sets the
// locale, because some programs translate their output.
func commandLine(c Command) string {
	return "echo " + shellquote.Word(outputMark) + "; exec env LANGUAGE= LC_ALL=C.UTF-8 " + c.Line()
}

// commandResult converts what a commandLine has printed, and its exit code, to the result of Shell.Run. If outputMark is missing, the login
// shell has not run the command.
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

// session opens a session for one command. If the connection was lost since its last use, it connects again, once.
func (s *sshShell) session(ctx context.Context) (session *ssh.Session, client *ssh.Client, err error) {
	for range 2 {
		if client, err = s.open(ctx); err != nil {
			return nil, nil, err
		}

		// NewSession takes no context, and hangs if the node has lost power. Closing the connection is the only way to end it, so do that
		// when ctx ends.
		opened := client // a copy for the callback, which can still run after a return has set client to nil
		stop := context.AfterFunc(ctx, func() { s.drop(opened, nil) })
		// The server can refuse a session although we are below its limit, because it still counts sessions that have just ended.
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

// keepAlive sends keepalives until the connection is closed, and closes the connection if one is not answered. Without that, a command on a
// node that hangs would never end.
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
		_, _, _ = client.SendRequest("keepalive@openssh.com", true, nil) // even a refusal shows that the server is alive
		late.Stop()
	}
}

// open returns the connection, and connects if there is none. The first call for any node of the Fleet has an extra step: it asks the user
// about the host keys of all unknown nodes, so that there is only one question.
func (s *sshShell) open(ctx context.Context) (*ssh.Client, error) {
	s.fleet.unknownHosts.Do(func() {
		s.fleet.confirmUnknownHosts(ctx, func(other *sshShell, confirm func(HostKey) error) {
			other.mu.Lock()
			defer other.mu.Unlock()
			if _, err := other.connect(ctx, confirm); Passing(err) && other.host.HostKey != "" {
				// The error is temporary, and HostKey is set, so the user has confirmed the key. The server has closed the connection while
				// it waited for that answer. Let the next attempt connect without a pause.
				other.pauseEnd = time.Time{}
			}
		})
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.connect(ctx, func(key HostKey) error { return s.fleet.confirm(key) })
}

// connect returns the connection, and makes it if there is none. The caller must hold s.mu.
//
// If the last attempt has failed, connect may return its error without a new attempt: forever if the error is permanent, and otherwise
// until s.pauseEnd.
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
		if ctx.Err() == nil { // an attempt that the caller has cancelled says nothing about the node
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

// keyRefused reports whether err is a failed login that has tried only keys, because there is no password and no terminal to ask for one.
// Only such a login is tried again later. It can succeed then: a node that boots refuses each key until /etc/pve is mounted, because
// authorized_keys is there.
func (s *sshShell) keyRefused(err error) bool {
	return isError[*LoginError](err) && s.fleet.cfg.SSH.Password == "" && s.fleet.cfg.SSH.Ask == nil
}

// resolve reads the SSH options for the node, once. It replaces s.host.SSH by the host and port that these options give.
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

// hasKnownKey reports whether known_hosts has a key for the node. It also returns true if the SSH options cannot be read, because there is
// then no key for the user to confirm.
func (s *sshShell) hasKnownKey(ctx context.Context) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resolve(ctx) != nil {
		return true
	}
	k := readKnownKeys(s.fleet.cfg.SSH.KnownHosts, s.host, s.options.first("hostkeyalias"))
	return len(k.keys)+len(k.others) > 0
}

// dial connects to the node, checks its host key and logs in. It calls confirm if no host key of the node is known.
func (s *sshShell) dial(ctx context.Context, confirm func(HostKey) error) (*ssh.Client, error) {
	if err := s.resolve(ctx); err != nil {
		return nil, err
	}
	cfg := s.fleet.cfg.SSH
	addr := s.host.SSH

	// handshakeTimer limits the time of the handshake. It is stopped while the user checks a host key or types a password.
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

// drop closes connection c. why is the reason, and may be nil. drop returns the first reason that is known for the loss of the connection.
// For example, if an unanswered keepalive has closed it before, that error is returned instead of why.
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
		_ = s.client.Close() // an error only means that the connection was lost already
		s.client = nil
	}
}
