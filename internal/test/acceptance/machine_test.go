package acceptance

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
)

// machines lets root log in to the nodes of a lab by SSH. What is run there is run for real, in the node's
// own namespaces and with files of its own. Two things a lab lacks are played: systemd, which starts the
// programs of the units that were written, as daemons that live and die with their node; and the login to
// Proxmox VE's API without a password.
type machines struct {
	t    *testing.T
	l    *lab.Lab
	home string // of root, with the key
	self ssh.Signer
}

func newMachines(t *testing.T, l *lab.Lab) *machines {
	t.Helper()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	m := &machines{t: t, l: l, home: t.TempDir()}
	if m.self, err = ssh.NewSignerFromKey(key); err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Mkdir(filepath.Join(m.home, ".ssh"), 0o700),
		os.WriteFile(filepath.Join(m.home, ".ssh/id_ed25519"), pem.EncodeToMemory(block), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, n := range l.Nodes() {
		// /etc of a node is its own but for links to what the machine has.
		own := `set -e
[ "$(stat -f -c %T /etc)" = tmpfs ] || { echo "this machine has an /etc/pve, so the lab has no /etc of its own"; exit 1; }
rm -f /etc/systemd; mkdir -p /etc/systemd/system /etc/pve/priv
mount -t tmpfs lab /usr/local/bin`
		if out, err := l.Command(t.Context(), n, "sh", "-c", own).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", lab.NodeName(n), err, out)
		}
		m.listen(n, "0.0.0.0:22", func(c net.Conn) { m.login(n, c) })
	}
	return m
}

// listen serves connections to an address inside a node until the test ends.
func (m *machines) listen(node int, address string, serve func(net.Conn)) {
	m.t.Helper()
	at, err := m.l.Listen(m.t.Context(), node, "tcp4", address)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { _ = at.Close() })
	go func() {
		for {
			c, err := at.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				serve(c)
			}()
		}
	}()
}

func (m *machines) login(node int, c net.Conn) {
	config := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if !bytes.Equal(key.Marshal(), m.self.PublicKey().Marshal()) {
			return nil, errors.New("not root's key")
		}
		return nil, nil
	}}
	config.AddHostKey(m.self)
	_, channels, requests, err := ssh.NewServerConn(c, config)
	if err != nil {
		return
	}
	go func() {
		for r := range requests {
			_ = r.Reply(r.Type == "keepalive@openssh.com", nil)
		}
	}()
	for wanted := range channels {
		ch, asked, err := wanted.Accept()
		if err != nil {
			return
		}
		go m.session(node, ch, asked)
	}
}

func (m *machines) session(node int, ch ssh.Channel, asked <-chan *ssh.Request) {
	defer ch.Close()
	for r := range asked {
		var line struct{ Text string }
		if r.Type != "exec" || ssh.Unmarshal(r.Payload, &line) != nil {
			_ = r.Reply(false, nil)
			continue
		}
		_ = r.Reply(true, nil)
		code := m.run(node, line.Text, ch, ch, ch.Stderr())
		_, _ = ch.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{uint32(code)}))
		return
	}
}

func (m *machines) run(node int, line string, in io.Reader, out, errs io.Writer) int {
	ctx := m.t.Context()
	var err error
	if mark, command, ok := strings.Cut(line, "; exec env LANGUAGE= LC_ALL=C.UTF-8 "); ok { // what a login shell does with the line
		fmt.Fprintln(out, strings.Trim(strings.TrimPrefix(mark, "echo "), "'"))
		line = command
	}
	if strings.HasPrefix(line, "rm -rf ") { // --undo must not delete the data of a Quorate on this machine
		line = strings.ReplaceAll(line, " /var/lib/", " "+nodes.Query(m.stateDir(node)).String()+"/")
	}

	switch words := strings.Fields(line); {
	case words[0] == "systemctl":
		var code int
		if code, err = m.systemctl(ctx, node, words[1:]); err == nil {
			if words[1] == "is-active" && code == 0 {
				fmt.Fprintln(out, "active")
			}
			return code
		}
	case strings.Contains(line, "assemble_ticket"):
		var ticket string
		if ticket, err = m.ticket(ctx, node); err == nil {
			fmt.Fprint(out, ticket)
			return 0
		}
	default:
		cmd := m.l.Command(ctx, node, "sh", "-c", line)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, errs
		var ended *exec.ExitError
		if err = cmd.Run(); errors.As(err, &ended) {
			return ended.ExitCode()
		}
	}
	if err != nil {
		fmt.Fprintln(errs, err)
		return 1
	}
	return 0
}

// ticket is one of root, by the password that the played API knows.
func (m *machines) ticket(ctx context.Context, node int) (string, error) {
	client := m.l.HTTPClient(node)
	client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{InsecureSkipVerify: true}
	form := url.Values{"username": {"root@pam"}, "password": {lab.PVEPassword}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.l.PVEURL()+"/api2/json/access/ticket", strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var reply struct {
		Data struct {
			Ticket string `json:"ticket"`
		} `json:"data"`
	}
	return reply.Data.Ticket, json.NewDecoder(resp.Body).Decode(&reply)
}

// systemctl does what it says, and returns its exit code.
func (m *machines) systemctl(ctx context.Context, node int, words []string) (int, error) {
	units := words[1:]
	for _, u := range units {
		name := strings.TrimSuffix(u, ".service")
		switch words[0] {
		case "is-active":
			if !m.l.Running(node, name) {
				return 3, nil
			}
		case "stop", "disable", "restart":
			if strings.HasPrefix(u, "-") || words[0] == "disable" && units[0] != "--now" {
				continue
			}
			if err := m.l.StopDaemon(ctx, node, name, syscall.SIGTERM); err != nil {
				return 1, err
			}
			if words[0] == "restart" {
				if err := m.start(ctx, node, name); err != nil {
					return 1, err
				}
			}
		}
	}
	return 0, nil
}

// stateDir returns the directory that replaces /var/lib for a node. The nodes share the real one with the machine.
func (m *machines) stateDir(node int) string { return filepath.Join(m.l.NodeDir(node), "state") }

// nobody is the user that a service with DynamicUser=yes is in a lab.
const nobody = 65534

// start runs a unit's program as systemd would: with its credentials and its directory, as the user that it names.
func (m *machines) start(ctx context.Context, node int, name string) error {
	unit, err := m.l.Run(ctx, node, "cat", "/etc/systemd/system/"+name+".service")
	if err != nil {
		return err
	}
	settings, files, defaults := map[string]string{}, map[string]string{}, map[string]string{}
	for line := range strings.Lines(unit) {
		k, v, ok := strings.Cut(strings.TrimSpace(line), "=")
		id, value, _ := strings.Cut(v, ":")
		switch {
		case k == "LoadCredential":
			files[id] = value
		case k == "SetCredential":
			defaults[id] = value
		case ok:
			settings[k] = v
		}
	}
	state, credentials := m.stateDir(node), filepath.Join(m.l.NodeDir(node), "credentials-"+name)
	command := strings.NewReplacer("${CREDENTIALS_DIRECTORY}", credentials, "/var/lib", state, " $CLUSTER_ARGS $ARGS", "").Replace(settings["ExecStart"])
	argv := strings.Fields(command)
	for id, file := range files {
		to := filepath.Join(credentials, id)
		_, err := m.l.Run(ctx, node, "install", "-D", "-m", "0644", file, to)
		if value, ok := defaults[id]; err != nil && ok {
			err = errors.Join(os.MkdirAll(credentials, 0o755), os.WriteFile(to, []byte(value), 0o644))
		}
		if err != nil {
			return err
		}
	}
	if settings["DynamicUser"] == "yes" {
		argv = append([]string{"setpriv", fmt.Sprint("--reuid=", nobody), fmt.Sprint("--regid=", nobody), "--clear-groups"}, argv...)
	}
	if d := settings["StateDirectory"]; d != "" {
		d = filepath.Join(state, d)
		if err := errors.Join(os.MkdirAll(d, 0o755), os.Chown(d, nobody, nobody)); err != nil {
			return err
		}
	}
	return m.l.StartDaemon(ctx, lab.Daemon{Node: node, Name: name, Argv: argv})
}

// quorate runs the program on a node as root would.
func (m *machines) quorate(node int, args ...string) (string, error) {
	cmd := m.l.Command(m.t.Context(), node, append([]string{program(m.t)}, args...)...)
	cmd.Env = append(os.Environ(), "HOME="+m.home, "SSH_AUTH_SOCK=", "XDG_STATE_HOME="+filepath.Join(m.home, "state"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}
