package pvesim

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

// command is one that a node knows. Its pattern matches the whole command, whose words are separated by one space.
type command struct {
	pattern *regexp.Regexp
	run     func(*shell) string // returns stdout; a refusal has the exit status and stderr
}

// shell runs one command.
type shell struct {
	*node
	args  []string // what the groups of the pattern matched, from args[1]
	words []string // of the command
	real  bool     // a real Ceph has carried out the command
	stdin string
	out   string // stdout of a command that fails
}

// end returns the output of a command. With an exit status the command fails.
func (s *shell) end(stdout string, exit int, stderr string) string {
	s.out = stdout
	refuseIf(exit != 0, exit, "%s", stderr)
	return stdout
}

// output is the result of a command.
type output struct {
	stdout, stderr string
	exit           int
	cut            bool // the connection breaks before the result is sent
	hangs          bool // no result is sent
}

// runCommand runs a command line that came over SSH.
func (n *node) runCommand(line, stdin string) (out output) {
	line, guarded := withoutGuard(line)
	n.c.update(func() {
		rule := n.c.matchCommand(n, line)
		switch {
		case rule != nil && (rule.CloseBefore || rule.Hang):
			out.cut = true
		case rule != nil && (rule.Status != 0 || rule.Body != ""):
			out = output{stdout: rule.Body, stderr: rule.Reason + "\n", exit: rule.Status}
		default:
			out = n.executeGuarded(line, stdin, guarded, rule != nil && rule.Unmounted)
		}
		n.c.record(Call{Node: n.id, Method: "SSH", Path: line, Status: out.exit, Identity: "root"})
		out.hangs = rule != nil && rule.NeverEnd
		crashed := n.c.countRequest()
		out.cut = out.cut || crashed || rule != nil && rule.LoseReply || !n.up
	})
	return out
}

// runLocal is a command that the machine runs by itself. Rules make it fail as one over SSH.
func (n *node) runLocal(line string) output {
	if rule := n.c.matchCommand(n, line); rule != nil && rule.Status != 0 {
		return output{stderr: rule.Reason + "\n", exit: rule.Status}
	}
	return n.executeAnywhere(line, "")
}

var (
	wordRE    = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+`)
	quotesRE  = regexp.MustCompile(`'([^']*)'|"([^"]*)"|\\(.)`)
	shellRE   = regexp.MustCompile(`(?s)^echo '([^']*)'; exec env (?:LANGUAGE= )?LC_ALL=C\.UTF-8 (.*)$`)
	settingRE = regexp.MustCompile(`^(?:env )?(?:\w+=\S+ )+`) // VAR=value before a command
)

// splitWords returns the words of a command line, without their quotes.
func splitWords(line string) (words []string) {
	for _, word := range wordRE.FindAllString(line, -1) {
		words = append(words, quotesRE.ReplaceAllString(word, "$1$2$3"))
	}
	return words
}

// hasShellSyntax reports whether a command line has special characters that are not quoted.
func hasShellSyntax(line string) bool {
	return strings.ContainsAny(quotesRE.ReplaceAllString(line, ""), "|&;<>()$`*?")
}

// execute runs a command as root. One that no pattern matches ends with 127 and is remembered, as one whose special characters are
// not quoted.
func (n *node) execute(line, stdin string) output {
	s := &shell{node: n, stdin: stdin, words: splitWords(line)}
	text := settingRE.ReplaceAllString(strings.Join(s.words, " "), "")
	for _, c := range n.c.commands {
		s.args = c.pattern.FindStringSubmatch(text)
		if s.args == nil || hasShellSyntax(line) {
			continue
		}
		out := output{}
		if refused := try(func() { out.stdout = c.run(s) }); refused != nil {
			out = output{stdout: s.out, exit: refused.status}
			if refused.text != "" {
				out.stderr = refused.text + "\n"
			}
		}
		return out
	}
	n.c.sshErrors = append(n.c.sshErrors, n.name+": "+line)
	return output{stderr: "bash: " + line + ": command not found\n", exit: 127}
}

// SSHErrors are the unknown commands, each with the node's name, oldest first.
func (c *Cluster) SSHErrors() []string {
	return read(c, func() []string { return slices.Clone(c.sshErrors) })
}

// RunCommand runs a command on node i as root, without a connection.
func (c *Cluster) RunCommand(i int, line, stdin string) (exit int, stdout, stderr string) {
	out := c.Node(i).n.runCommand(line, stdin)
	return out.exit, out.stdout, out.stderr
}

// sshServer is a node's SSH server. root logs in with the password of root@pam.
type sshServer struct {
	n    *node
	key  ssh.Signer
	addr string
	l    net.Listener      // nil: its port is closed
	open map[net.Conn]bool // guarded by Cluster.mu

	penalty  time.Time // until when its clients are punished (RealPenalties)
	refusing bool
}

// startSSH starts a server on every node.
func (c *Cluster) startSSH() {
	for _, n := range c.nodes {
		seed := append(newKey(c.rnd), newKey(c.rnd)...)[:ed25519.SeedSize]
		key := must(ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(seed)))
		n.ssh = &sshServer{n: n, key: key, addr: net.JoinHostPort(c.opt.Addresses[n.id-1].String(), "0"), open: map[net.Conn]bool{}}
		n.files[hostKey] = nodeFile{"0644", strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key.PublicKey()))) + " root@" + n.name + "\n"}
		must(true, n.ssh.listen())
	}
}

// ServeSSH gives the nodes SSH servers. Standalone ones have them from the start.
func (c *Cluster) ServeSSH() error { return c.attempt(c.startSSH) }

// listen opens the port, the same one as before if there was one.
func (s *sshServer) listen() error {
	open := func(int) (net.Listener, error) { return net.Listen("tcp4", s.addr) }
	if s.n.c.opt.ListenSSH != nil {
		open = s.n.c.opt.ListenSSH
	}
	l, err := open(s.n.id)
	if err != nil {
		return err
	}
	s.l, s.addr = l, l.Addr().String()
	s.n.c.wg.Go(func() { s.accept(l) })
	return nil
}

// update opens the port, or closes it and cuts all connections.
func (s *sshServer) update(reachable bool) {
	switch {
	case reachable && s.l == nil:
		_ = s.listen() // tried again in the next second
	case !reachable && s.l != nil:
		_ = s.l.Close() // the errors are those of connections that are cut
		s.l = nil
		for conn := range s.open {
			_ = conn.Close()
		}
	}
}

func (s *sshServer) accept(l net.Listener) {
	c := s.n.c
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		refused := read(c, func() bool {
			s.refusing = s.refusing && s.penalty.After(c.now)
			if s.l == l && !s.refusing {
				s.open[conn] = true
				return false
			}
			return true
		})
		if refused {
			_ = conn.(*net.TCPConn).SetLinger(0) // the client gets "connection reset by peer"
			_ = conn.Close()
			continue
		}
		c.wg.Go(func() {
			s.serve(conn)
			c.update(func() { delete(s.open, conn) })
		})
	}
}

// serve answers one connection until it breaks.
func (s *sshServer) serve(conn net.Conn) {
	defer conn.Close()
	c := s.n.c
	config := &ssh.ServerConfig{PasswordCallback: func(meta ssh.ConnMetadata, given []byte) (*ssh.Permissions, error) {
		if meta.User() != "root" || string(given) != c.opt.RootPassword {
			return nil, errors.New("password rejected")
		}
		return nil, nil
	}}
	if root := c.opt.RootKey; root != nil {
		config.PublicKeyCallback = func(meta ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
			if meta.User() != "root" || !bytes.Equal(key.Marshal(), root.Marshal()) {
				return nil, errors.New("key rejected")
			}
			return nil, nil
		}
	}
	config.KeyExchanges = []string{ssh.KeyExchangeCurve25519} // the default costs more time
	config.AddHostKey(s.key)
	sc, channels, requests, err := ssh.NewServerConn(conn, config)
	if err != nil {
		var refused *ssh.ServerAuthError
		tried := errors.As(err, &refused) && len(refused.Errors) > 1 // the first error is always that no method was tried
		c.update(func() { s.punish(tried) })
		return
	}
	defer sc.Close()
	c.wg.Go(func() { ssh.DiscardRequests(requests) })
	for ch := range channels {
		if ch.ChannelType() == "direct-tcpip" {
			c.wg.Go(func() { s.tunnel(ch) })
			continue
		}
		channel, sent, err := ch.Accept()
		if err != nil {
			return
		}
		c.wg.Go(func() {
			if !s.session(channel, sent) {
				_ = conn.Close() // the answer is lost with the connection
			}
		})
	}
}

// session runs the command of a session. It returns false if the connection has to be cut.
func (s *sshServer) session(ch ssh.Channel, sent <-chan *ssh.Request) bool {
	defer ch.Close()
	for r := range sent {
		if r.Type != "exec" {
			_ = r.Reply(r.Type == "env", nil) // no terminal, no shell, no subsystem
			continue
		}
		var payload struct{ Command string }
		parseErr := ssh.Unmarshal(r.Payload, &payload)
		_ = r.Reply(true, nil) // a broken connection ends the loop
		if parseErr != nil {
			return false
		}
		// The line is that of a login shell: one line of output, and the command.
		command, before := payload.Command, ""
		if m := shellRE.FindStringSubmatch(command); m != nil {
			before, command = m[1]+"\n", m[2]
		}
		var out output
		inner, guarded := withoutGuard(command)
		if process := s.n.processFor(inner); process != nil {
			_, _ = io.WriteString(ch, before) // the process notices a client that is gone
			before = ""
			out.exit = s.streamProcess(process, inner, ch, sent)
			out.stderr = choose(guarded && out.exit != 0, mountedMark, "")
		} else {
			stdin, err := io.ReadAll(io.LimitReader(ch, 256<<20)) // programs are uploaded this way
			if err != nil {
				return false
			}
			out = s.n.intercept(command, string(stdin))
		}
		if out.cut {
			return false
		}
		if out.hangs {
			continue // until the client closes the session
		}
		_, _ = io.WriteString(ch, before+out.stdout) // the client may be gone
		_, _ = io.WriteString(ch.Stderr(), out.stderr)
		_, _ = ch.SendRequest("exit-status", false, ssh.Marshal(struct{ Status uint32 }{uint32(out.exit)}))
		break
	}
	return true
}

// punish counts a connection that ended without a login, as OpenSSH 9.8 does (PerSourcePenalties): from 15 s on it refuses the
// address. All clients of a test have the same one.
func (s *sshServer) punish(tried bool) {
	now := s.n.c.now
	if s.n.c.real(RealPenalties) {
		s.refusing = s.refusing && s.penalty.After(now)
		s.penalty = latest(s.penalty, now).Add(choose(tried, 5*time.Second, time.Second))
		s.refusing = s.refusing || s.penalty.Sub(now) >= 15*time.Second
	}
}

// SSHAddr is host:port of the node's SSH server, "" if it has none.
func (n Node) SSHAddr() string {
	return read(n.n.c, func() string {
		if n.n.ssh == nil {
			return ""
		}
		return n.n.ssh.addr
	})
}

// SSHHostKey is the fingerprint of its host key, SHA256:….
func (n Node) SSHHostKey() string {
	if n.n.ssh == nil {
		return ""
	}
	return ssh.FingerprintSHA256(n.n.ssh.key.PublicKey())
}
