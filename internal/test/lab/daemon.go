package lab

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const stopTimeout = 30 * time.Second // from the first signal to SIGKILL

// Daemon is a process of the lab. It is recorded on disk, so that any later process can signal it, restart it with its
// node, and remove it.
type Daemon struct {
	Node    int      // 0: the machine itself
	Name    string   // unique on the node, such as "osd.0"
	Argv    []string // as run on the node
	Env     []string // added to the environment of this process
	Listen  string   // TCP address on the machine. The daemon gets the socket as file descriptor 3, as from systemd
	Log     string   // file for stdout and stderr; empty: NodeDir/NAME.log
	Outside bool     // it belongs to the node, but does not run in the node's namespaces
	Once    bool     // it does not start again with its node
	// Supervised means that the process that has started it also starts it again, after a boot too.
	Supervised bool
	// Ready returns nil when the daemon can be used. It gets what the daemon has logged since its start. nil: the daemon
	// can be used as soon as its program runs.
	Ready func(log string) error `json:"-"`
}

type record struct {
	Daemon
	identity
	Stopped bool // by StopDaemon: it does not start again with its node
}

// StartDaemon starts a daemon that outlives this process, and returns when it is ready. If it is not ready in time,
// it is stopped again.
func (l *Lab) StartDaemon(ctx context.Context, d Daemon) error {
	if err := l.exists(); err != nil {
		return err
	}
	if l.Running(d.Node, d.Name) {
		return fmt.Errorf("%s runs already (pid %d)", daemonName(d), l.Pid(d.Node, d.Name))
	}
	d.Log = cmp.Or(d.Log, filepath.Join(l.NodeDir(d.Node), d.Name+".log"))
	id, logged, err := l.launch(d)
	if err != nil {
		return fmt.Errorf("start %s: %w", daemonName(d), err)
	}
	r := record{Daemon: d, identity: id, Stopped: d.Once || d.Supervised}
	err = l.saveRecord(r)
	if err == nil {
		err = wait(ctx, func() error { return r.ready(logged) })
	}
	if err != nil {
		undo := context.WithoutCancel(ctx)
		return errors.Join(fmt.Errorf("start %s: %w", daemonName(d), err), r.stop(undo, syscall.SIGKILL), os.Remove(l.recordPath(d.Node, d.Name)))
	}
	return nil
}

// launch executes the program. logged is the size of the log before.
func (l *Lab) launch(d Daemon) (id identity, logged int64, err error) {
	if err := os.MkdirAll(filepath.Dir(d.Log), 0o755); err != nil {
		return id, 0, err
	}
	log, err := os.OpenFile(d.Log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return id, 0, err
	}
	defer log.Close()
	if logged, err = log.Seek(0, io.SeekEnd); err != nil {
		return id, 0, err
	}
	argv, node := d.Argv, d.Node
	if d.Outside {
		node = 0
	}
	if l.o.RealBoots && d.Name == exporterName {
		if argv, err = l.withUptime(d.Node, argv); err != nil {
			return id, 0, err
		}
	}
	if d.Listen != "" {
		// LISTEN_PID is the pid of the program. Only the shell that it replaces knows it.
		argv = append([]string{"sh", "-c", listenScript, "sh"}, argv...)
	}
	cmd := l.Command(context.Background(), node, argv...)
	cmd.Env = cmd.Environ()
	if slices.Contains(d.Argv, "serve") { // an exporter must not keep its state in the home directory of the machine
		cmd.Env = append(cmd.Env, "XDG_STATE_HOME="+filepath.Join(l.NodeDir(d.Node), "state"))
	}
	cmd.Env = append(cmd.Env, d.Env...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C in the terminal does not reach it
	if d.Listen != "" {
		listener, err := net.Listen("tcp", d.Listen)
		if err != nil {
			return id, 0, err
		}
		defer listener.Close()
		socket, err := listener.(*net.TCPListener).File()
		if err != nil {
			return id, 0, err
		}
		defer socket.Close()
		cmd.ExtraFiles = []*os.File{socket}
	}
	if err := cmd.Start(); err != nil {
		return id, 0, err
	}
	id, err = identify(cmd.Process.Pid) // before Wait, after which the pid can pass to another process
	l.reapers.Go(func() { _ = cmd.Wait() })
	return id, logged, err
}

const listenScript = `export LISTEN_FDS=1 LISTEN_PID=$$; exec "$@"`

// ready returns nil when the program runs and is ready.
func (r record) ready(logged int64) error {
	text, _ := os.ReadFile(r.Log)
	log := string(text[min(logged, int64(len(text))):])
	if !r.alive() {
		return permanent(fmt.Errorf("it ended: %s (%s)", lastLine(log), r.Log))
	}
	running, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", r.Pid))
	if len(running) == 0 || bytes.HasPrefix(running, []byte("nsenter\x00")) || bytes.Contains(running, []byte(listenScript)) {
		return errors.New("its program does not run yet")
	}
	if r.Ready == nil {
		return nil
	}
	if err := r.Ready(log); err != nil {
		return fmt.Errorf("%w (last line of %s: %s)", err, r.Log, lastLine(log))
	}
	return nil
}

// logs is a value for Daemon.Ready: the daemon is ready when it has logged a text.
func logs(text string) func(string) error {
	return func(log string) error {
		if !strings.Contains(log, text) {
			return fmt.Errorf("it has not logged %q", text)
		}
		return nil
	}
}

// answers is a value for Daemon.Ready: the daemon is ready when it answers with an HTTP status, or 0 for any.
func answers(ctx context.Context, url string, status int) func(string) error {
	return func(string) error {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return permanent(err)
		}
		response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
		if err != nil {
			return err
		}
		if status != 0 && response.StatusCode != status {
			err = fmt.Errorf("%s: HTTP status %s", url, response.Status)
		}
		return errors.Join(err, response.Body.Close())
	}
}

// Signal sends a signal to a daemon. It fails with os.ErrProcessDone if the daemon does not run.
func (l *Lab) Signal(node int, name string, sig syscall.Signal) error {
	r, err := l.record(node, name)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.ErrProcessDone
	}
	if err == nil {
		err = r.signal(sig)
	}
	if err != nil {
		return fmt.Errorf("signal %s: %w", daemonName(Daemon{Node: node, Name: name}), err)
	}
	return nil
}

// StopDaemon sends a signal to a daemon and returns when it has ended. It does not start again with its node. A daemon
// that does not run is no error.
func (l *Lab) StopDaemon(ctx context.Context, node int, name string, sig syscall.Signal) error {
	r, err := l.record(node, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	r.Stopped = true
	if err == nil {
		err = l.saveRecord(r)
	}
	if err == nil {
		err = r.stop(ctx, sig)
	}
	if err != nil {
		return fmt.Errorf("stop %s: %w", daemonName(Daemon{Node: node, Name: name}), err)
	}
	return nil
}

// Running returns whether the process of a daemon exists. It may have been stopped with SIGSTOP.
func (l *Lab) Running(node int, name string) bool { return l.Pid(node, name) != 0 }

// Pid is the process id of a daemon on the machine; 0: it does not run.
func (l *Lab) Pid(node int, name string) int {
	r, err := l.record(node, name)
	if err != nil || !r.alive() {
		return 0
	}
	return r.Pid
}

// hangs returns whether a daemon was stopped with SIGSTOP.
func (l *Lab) hangs(node int, name string) bool {
	_, state, err := processStart(l.Pid(node, name))
	return err == nil && state == 'T'
}

func (l *Lab) recordPath(node int, name string) string {
	return filepath.Join(l.NodeDir(node), "procs", name+".json")
}

func (l *Lab) record(node int, name string) (record, error) {
	return readJSON[record](l.recordPath(node, name))
}

func (l *Lab) saveRecord(r record) error { return writeJSON(l.recordPath(r.Node, r.Name), r) }

// records are all daemons of a node by name, running or not.
func (l *Lab) records(node int) ([]record, error) { return readAll[record](l.recordPath(node, "*")) }

func daemonName(d Daemon) string {
	if d.Node == 0 {
		return d.Name
	}
	return NodeName(d.Node) + ": " + d.Name
}
