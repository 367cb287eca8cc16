package lab

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	cephTimeout       = 2 * time.Minute  // of one command
	electionTimeout   = 10 * time.Second // that of the monitors is 2 s, and they may hold several elections
	cephSocketTimeout = 10 * time.Second // of one command on an admin socket
)

var errNoMon = errors.New("no Ceph monitor is in a quorum (heal the fault that broke it)")

// CephCLI runs the ceph program as client.admin on a node whose monitor is in quorum, and returns its output.
func (l *Lab) CephCLI(ctx context.Context, args ...string) (string, error) {
	return l.cephTool(ctx, "ceph", append([]string{"--connect-timeout", "10"}, args...)...)
}

// cephTool runs ceph, rados or rbd beside a monitor that is in quorum.
func (l *Lab) cephTool(ctx context.Context, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, cephTimeout)
	defer cancel()
	node, err := l.electedMon(ctx)
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", program, strings.Join(args, " "), err)
	}
	return l.Run(ctx, node, append([]string{program, "-c", l.CephConf(), "-m", l.monAddrs(node)}, args...)...)
}

// AskCeph runs a command of the ceph program and returns its answer in JSON, which is nil if it has none. Like that
// program, it waits for a monitor.
func (l *Lab) AskCeph(ctx context.Context, command string) (json.RawMessage, error) {
	if err := wait(ctx, func() error { _, err := l.quorumMon(ctx); return err }); err != nil {
		return nil, err
	}
	answer, err := l.ceph.run(ctx, "json", command)
	if answer == "" {
		return nil, err
	}
	return json.RawMessage(answer), err
}

// askCeph decodes the answer of a command.
func askCeph[T any](ctx context.Context, l *Lab, command string) (answer T, err error) {
	text, err := l.ceph.run(ctx, "json", command)
	if err == nil {
		err = json.Unmarshal([]byte(text), &answer)
	}
	if err != nil {
		err = fmt.Errorf("ceph %s: %w", command, err)
	}
	return answer, err
}

// cephDo runs commands that change something. After an error it continues with the next one.
func (l *Lab) cephDo(ctx context.Context, commands ...string) error {
	var errs []error
	for _, command := range commands {
		if _, err := l.ceph.run(ctx, "json", command); err != nil {
			errs = append(errs, fmt.Errorf("ceph %s: %w", command, err))
		}
	}
	return errors.Join(errs...)
}

// cephShell is a process on a node that runs commands of Ceph, one after the other.
type cephShell struct {
	l *Lab

	mu      sync.Mutex
	cmd     *exec.Cmd // nil: it was not started
	id      identity
	node    int // where it runs; it asks the monitor there
	in      io.WriteCloser
	replies *json.Decoder
	stderr  bytes.Buffer
}

//go:embed cephshell.py
var cephScript string

// run runs a command and returns its answer in a format: json or plain.
func (s *cephShell) run(ctx context.Context, format, command string) (string, error) {
	reply, err := s.exchange(ctx, format, command)
	if err != nil {
		return "", err
	}
	if reply.Code != 0 {
		return "", fmt.Errorf("%w: %s", reply.errno(), reply.Error)
	}
	return strings.TrimSpace(reply.Out), nil
}

// cephReply is the answer to a command. One that has failed can have an output too.
type cephReply struct {
	Code       int
	Out, Error string
}

func (r cephReply) errno() syscall.Errno { return syscall.Errno(max(r.Code, -r.Code)) }

// exchange sends a command and returns its reply. It fails if there is none.
func (s *cephShell) exchange(ctx context.Context, format, command string) (reply cephReply, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := ctx.Err(); err != nil { // while it waited for its turn
		return reply, err
	}
	ctx, cancel := context.WithTimeout(ctx, cephTimeout)
	defer cancel()
	node, err := s.l.electedMon(ctx)
	if err != nil {
		return reply, err
	}
	if s.cmd != nil && (node != s.node || !s.id.alive()) {
		s.stop()
	}
	if s.cmd == nil {
		if err := s.start(node); err != nil {
			return reply, err
		}
	}
	program := s.cmd.Process
	defer context.AfterFunc(ctx, func() { _ = program.Kill() })() // ends the read
	_, err = fmt.Fprintln(s.in, format, command)
	if err == nil {
		err = s.replies.Decode(&reply)
	}
	if err != nil {
		s.stop()
		return reply, errors.Join(ctx.Err(), fmt.Errorf("%w: %s", err, lastLine(s.stderr.String())))
	}
	return reply, nil
}

func (s *cephShell) start(node int) error {
	// It outlives ctx, and is ended by stop.
	cmd := s.l.Command(context.Background(), node, "/usr/bin/python3", "-c", cephScript, s.l.CephConf(), s.l.monAddrs(node))
	s.stderr.Reset()
	cmd.Stderr = &s.stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	s.cmd, s.node, s.in, s.replies = cmd, node, in, json.NewDecoder(out)
	if err := cmd.Start(); err != nil {
		s.cmd = nil
		return err
	}
	s.id, err = identify(cmd.Process.Pid)
	return err
}

func (s *cephShell) stop() {
	if s.cmd != nil {
		_ = s.cmd.Process.Kill()
		_ = s.cmd.Wait()
		s.cmd = nil
	}
}

func (s *cephShell) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop()
}

// electedMon is quorumMon that waits for an election. If too few monitors run for one, it fails at once.
func (l *Lab) electedMon(ctx context.Context) (node int, err error) {
	mons, running := l.cephDaemons("mon"), 0
	for _, mon := range mons {
		if l.Running(mon.Node, mon.name()) && !l.hangs(mon.Node, mon.name()) {
			running++
		}
	}
	if running <= len(mons)/2 {
		return 0, errNoMon
	}
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	err = wait(ctx, func() error {
		node, err = l.quorumMon(ctx)
		return err
	})
	return node, err
}

// quorumMon returns the first node whose monitor is in quorum.
func (l *Lab) quorumMon(ctx context.Context) (node int, err error) {
	for _, mon := range l.cephDaemons("mon") {
		if l.hangs(mon.Node, mon.name()) {
			continue
		}
		if l.monInQuorum(ctx, mon) == nil {
			return mon.Node, nil
		}
	}
	return 0, errNoMon
}

func (l *Lab) monInQuorum(ctx context.Context, mon cephDaemon) error {
	status, err := askDaemon[struct{ State string }](ctx, l, mon, "mon_status")
	if err == nil && status.State != "leader" && status.State != "peon" {
		err = fmt.Errorf("%s is %s", mon.name(), status.State)
	}
	return err
}

// tellDaemon sends a command to the admin socket of a daemon. That works without quorum and without the network.
func (l *Lab) tellDaemon(ctx context.Context, d cephDaemon, command string, args map[string]any) (reply []byte, err error) {
	if !l.Running(d.Node, d.name()) {
		return nil, fmt.Errorf("%s does not run", d.name())
	}
	if reply, err = askSocket(ctx, l.cephData(d)+".asok", command, args); err != nil {
		err = fmt.Errorf("%s: %s: %w", d.name(), command, err)
	}
	return reply, err
}

// askDaemon decodes the reply to a command without arguments.
func askDaemon[T any](ctx context.Context, l *Lab, d cephDaemon, command string) (answer T, err error) {
	reply, err := l.tellDaemon(ctx, d, command, nil)
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(reply, &answer); err != nil {
		return answer, fmt.Errorf("%s: %s: unexpected reply %.200q: %w", d.name(), command, reply, err)
	}
	return answer, nil
}

// askSocket speaks the protocol of admin sockets: a command in JSON that ends with a zero byte, then the length of the
// reply as a big-endian uint32, and the reply.
func askSocket(ctx context.Context, path, command string, args map[string]any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, cephSocketTimeout)
	defer cancel()
	request := map[string]any{"prefix": command, "format": "json"}
	for key, value := range args {
		request[key] = value
	}
	text, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	if _, err := conn.Write(append(text, 0)); err != nil {
		return nil, err
	}
	reply, err := readSocketReply(conn)
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return reply, err
}

func readSocketReply(r io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	reply, err := io.ReadAll(io.LimitReader(r, int64(length)))
	if err == nil && len(reply) < int(length) {
		err = io.ErrUnexpectedEOF
	}
	return reply, err
}

// activeMgr returns the active manager.
func (l *Lab) activeMgr(ctx context.Context) (cephDaemon, error) {
	stat, err := askCeph[struct {
		Available  bool
		ActiveName string `json:"active_name"`
	}](ctx, l, "mgr stat")
	if err != nil {
		return cephDaemon{}, err
	}
	for _, mgr := range l.cephDaemons("mgr") {
		if stat.Available && mgr.ID == stat.ActiveName {
			return mgr, nil
		}
	}
	return cephDaemon{}, errors.New("no Ceph manager is active")
}

// MgrMetrics reads the metrics of the Prometheus module of the active manager.
func (l *Lab) MgrMetrics(ctx context.Context) ([]byte, error) {
	mgr, err := l.activeMgr(ctx)
	if err != nil {
		return nil, err
	}
	url := "http://" + net.JoinHostPort(l.cephAddr(mgr.Node), "9283") + "/metrics"
	response, err := l.HTTPClient(mgr.Node).Get(url)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && (response.StatusCode != http.StatusOK || len(text) == 0) { // a standby manager answers with an empty page
		err = fmt.Errorf("%s: HTTP status %s, %d bytes", url, response.Status, len(text))
	}
	return text, err
}
