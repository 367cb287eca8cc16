package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	poll "github.com/quorate/quorate/internal/wait"
)

const (
	superviseEvery = 500 * time.Millisecond
	restartAfter   = 5 * time.Second // RestartSec of the units
)

// A serviceManager does the work of systemd for the services of quorate on one node (Options.Services). The simulator keeps
// the files and units that come over SSH. The manager writes these files into the node, and runs the programs of these units
// while the node is on. They run as root, without the limits of their units.
type serviceManager struct {
	l    *Lab
	s    *pveServer
	node int

	mu      sync.Mutex
	written map[string]pvesim.File // by path on the node
	started map[string]time.Time   // last start of each unit that was not stopped since
}

// addServices connects the simulator to a manager for each node. In a lab without services it does nothing.
func (s *pveServer) addServices(ctx context.Context, o *pvesim.Options) (managers []*serviceManager) {
	if !s.l.o.Services {
		return nil
	}
	for _, node := range s.l.Nodes() {
		managers = append(managers, &serviceManager{l: s.l, s: s, node: node, written: map[string]pvesim.File{}, started: map[string]time.Time{}})
	}
	o.DialFrom = func(node int, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		return s.l.Dial(ctx, node, "tcp", address)
	}
	o.Intercept = func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		return managers[c.Node-1].answer(ctx, c, simulate)
	}
	return managers
}

// supervise starts the services after a boot and after a crash, until ctx ends.
func (m *serviceManager) supervise(ctx context.Context) {
	for poll.Sleep(ctx, superviseEvery) == nil && m.l.exists() == nil {
		m.s.report(m.update(ctx))
	}
}

// update makes the files and processes of the node follow the simulator. It first stops the units in restart.
func (m *serviceManager) update(ctx context.Context, restart ...string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	have := m.s.c.Installation(m.node)
	var wanted []unit
	if have.Up && slices.Contains(m.l.nodesUp(), m.node) {
		wanted = wantedUnits(have)
	}
	errs := []error{m.writeFiles(have.Files)}
	for name := range m.started {
		if slices.Contains(restart, name) || !slices.ContainsFunc(wanted, func(u unit) bool { return u.name == name }) {
			errs = append(errs, m.l.StopDaemon(ctx, m.node, name, syscall.SIGTERM))
			delete(m.started, name)
		}
	}
	for _, u := range wanted {
		if time.Since(m.started[u.name]) > restartAfter && !m.l.Running(m.node, u.name) && !m.l.resetting(m.node) {
			m.started[u.name] = time.Now()
			errs = append(errs, m.start(ctx, u, have.Files))
		}
	}
	return errors.Join(errs...)
}

// wantedUnits are the services of quorate that were started and keep running, and those that they want.
func wantedUnits(have pvesim.Installation) (all []unit) {
	for _, name := range have.Units {
		u, ok := readUnit(name, have.Files)
		if !ok || u.get("Type") == "oneshot" {
			continue
		}
		all = append(all, u)
		for _, name := range u.words("Wants") {
			if other, ok := readUnit(name, have.Files); ok {
				all = append(all, other)
			}
		}
	}
	return all
}

// runPath is the place on the machine of a file in /run of the node.
func (m *serviceManager) runPath(name ...string) string {
	return filepath.Join(append([]string{m.l.NodeDir(m.node), "run"}, name...)...)
}

// start starts the program of a unit. With Type=notify it waits until the program is ready.
func (m *serviceManager) start(ctx context.Context, u unit, files map[string]pvesim.File) error {
	d, err := m.prepare(ctx, u, files)
	if err != nil {
		return err
	}
	if u.get("Type") == "notify" {
		path := m.runPath(u.name + ".notify")
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		socket, err := new(net.ListenConfig).ListenPacket(ctx, "unixgram", path)
		if err != nil {
			return err
		}
		defer socket.Close()
		if err := os.Chmod(path, 0o666); err != nil { // the exporter reports from its process without rights
			return err
		}
		d.Env = append(d.Env, "NOTIFY_SOCKET=/run/"+filepath.Base(path))
		d.Ready = notifies(socket)
	}
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second) // the default of systemd
	defer cancel()
	if err := m.l.StartDaemon(ctx, d); err != nil {
		return err
	}
	return writeFile(m.runPath(u.name+".pid"), []byte(strconv.Itoa(m.l.Pid(m.node, u.name))+"\n"), 0o644)
}

// notifies is a value for Daemon.Ready: the daemon is ready when it has reported that with sd_notify(3).
func notifies(socket net.PacketConn) func(string) error {
	return func(string) error {
		if err := socket.SetReadDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
			return permanent(err)
		}
		message := make([]byte, 4096)
		n, _, err := socket.ReadFrom(message)
		if err != nil || !strings.Contains(string(message[:n]), "READY=1") {
			return errors.New("it has not reported that it is ready")
		}
		return nil
	}
}

// prepare makes the directories and credentials of a unit, runs its ExecStartPre, and returns its process.
func (m *serviceManager) prepare(ctx context.Context, u unit, files map[string]pvesim.File) (Daemon, error) {
	credentials, err := u.credentials(func(path string) (string, bool) {
		if below, ok := strings.CutPrefix(path, "/etc/pve/"); ok {
			text, ok := m.s.c.EtcPVE(m.node)[below]
			return text, ok
		}
		f, ok := files[path]
		return f.Content, ok
	})
	errs := []error{err}
	environment := u.environment()
	environment["HOME"] = m.l.RootHome()
	environment["CREDENTIALS_DIRECTORY"] = "/run/credentials/" + u.name + ".service"
	for name, text := range credentials {
		errs = append(errs, writeFile(m.runPath("credentials", u.name+".service", name), []byte(text), 0o400))
	}
	if dir := u.get("RuntimeDirectory"); dir != "" {
		errs = append(errs, os.MkdirAll(m.runPath(dir), 0o755))
	}
	if dir := u.get("StateDirectory"); dir != "" {
		environment["STATE_DIRECTORY"] = m.l.diskPath(m.node, stateDir+dir)
		errs = append(errs, os.MkdirAll(environment["STATE_DIRECTORY"], 0o700))
	}
	if err := errors.Join(errs...); err != nil {
		return Daemon{}, err
	}
	if argv := m.withOwnState(u.command("ExecStartPre", environment)); len(argv) > 0 {
		if _, err := m.l.Run(ctx, m.node, argv...); err != nil {
			return Daemon{}, err
		}
	}
	d := Daemon{Node: m.node, Name: u.name, Supervised: true, Argv: m.withOwnState(u.command("ExecStart", environment))}
	if len(d.Argv) == 0 {
		return d, fmt.Errorf("%s has no ExecStart", u.name)
	}
	for name, value := range environment {
		d.Env = append(d.Env, name+"="+value)
	}
	return d, nil
}

// withOwnState replaces the state directories in a command. The nodes share /var/lib with the machine.
func (m *serviceManager) withOwnState(argv []string) []string {
	const prefix = stateDir + "quorate-"
	for i, word := range argv {
		argv[i] = strings.Replace(word, prefix, m.l.diskPath(m.node, prefix), 1)
	}
	return argv
}
