package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

const realCommandTimeout = 10 * time.Minute // `quorate pager test` takes up to 4

// answer returns the result of a command that came over SSH. The installed quorate and requests to its services are real. The
// simulator answers the rest, and the real files and services follow its changes before the reply.
func (m *serviceManager) answer(ctx context.Context, c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
	if len(c.Words) == 0 {
		return simulate()
	}
	program, args := c.Words[0], c.Words[1:]
	switch line := strings.Join(c.Words, " "); {
	case program == installedProgram:
		return m.runReal(ctx, c.Words, c.Stdin)
	case program == "quorate":
		return m.runReal(ctx, append([]string{installedProgram}, args...), c.Stdin)
	case program == "curl" && !strings.HasSuffix(line, "collect[]=disk"): // the disks are simulated
		return m.runReal(ctx, c.Words, c.Stdin)
	case program == "sh" && strings.HasSuffix(line, " find-exporter"):
		return m.exporterProcess()
	case program == "install" && strings.HasSuffix(line, ".deb"):
		return failure(errors.New("the nodes of the demo cannot install a Debian package: run the command without one"))
	}
	reply := simulate()
	if reply.Exit != 0 {
		return reply
	}
	var err error
	switch program {
	case "systemctl":
		return m.systemctl(ctx, args, reply)
	case "install", "mv":
		err = m.update(ctx)
	case "rm":
		err = errors.Join(m.update(ctx), m.remove(args))
	}
	if err != nil {
		return failure(err)
	}
	return reply
}

func failure(err error) pvesim.Reply { return pvesim.Reply{Exit: 1, Stderr: err.Error() + "\n"} }

// systemctl does for real what the simulator has accepted with a reply.
func (m *serviceManager) systemctl(ctx context.Context, args []string, reply pvesim.Reply) pvesim.Reply {
	files := m.s.c.Installation(m.node).Files
	for _, name := range args[1:] {
		u, ok := readUnit(name, files)
		if !ok {
			continue
		}
		var err error
		switch verb := args[0]; {
		case verb == "is-active" && !m.l.Running(m.node, u.name):
			return pvesim.Reply{Stdout: "activating\n", Exit: 3}
		case verb == "start" && u.get("Type") == "oneshot":
			err = m.runOnce(ctx, u, files)
		case verb == "restart":
			err = m.update(ctx, u.name)
		case slices.Contains([]string{"start", "stop", "disable"}, verb):
			err = m.update(ctx)
		}
		if err != nil {
			return failure(fmt.Errorf("job for %s.service failed: %w", u.name, err))
		}
	}
	return reply
}

// runOnce runs a unit with Type=oneshot to its end.
func (m *serviceManager) runOnce(ctx context.Context, u unit, files map[string]pvesim.File) error {
	d, err := m.prepare(ctx, u, files)
	if err != nil {
		return err
	}
	if reply := m.runReal(ctx, slices.Concat([]string{"env"}, d.Env, d.Argv), ""); reply.Exit != 0 {
		return errors.New(lastLine(reply.Stderr))
	}
	return nil
}

// remove deletes what the simulator does not know of the arguments of rm: the data of services, and copies of files in /etc/pve.
func (m *serviceManager) remove(args []string) error {
	m.s.writing.Lock()
	defer m.s.writing.Unlock()
	var errs []error
	for _, name := range args {
		name = path.Clean(name)
		if strings.HasPrefix(name, stateDir+"quorate-") {
			errs = append(errs, os.RemoveAll(m.l.diskPath(m.node, name)))
		}
		below, ok := strings.CutPrefix(name, "/etc/pve/")
		if !ok || !strings.HasPrefix(path.Base(below), "quorate") {
			continue
		}
		for _, node := range m.l.Nodes() {
			errs = append(errs, os.RemoveAll(filepath.Join(m.l.PVEDir(node), below)))
		}
	}
	return errors.Join(errs...)
}

// exporterProcess returns the command line of the main process of quorate.service.
func (m *serviceManager) exporterProcess() pvesim.Reply {
	r, err := m.l.record(m.node, exporterService)
	if err != nil || !r.alive() {
		return pvesim.Reply{Exit: 1}
	}
	return pvesim.Reply{Stdout: strings.Join(r.Argv, " ")}
}

// runReal runs a command in the namespaces of the node.
func (m *serviceManager) runReal(ctx context.Context, argv []string, stdin string) pvesim.Reply {
	ctx, cancel := context.WithTimeout(ctx, realCommandTimeout)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := m.l.RootCommand(ctx, m.node, argv...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	err := cmd.Run()
	reply := pvesim.Reply{Stdout: stdout.String(), Stderr: stderr.String()}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		reply.Exit = exit.ExitCode()
	} else if err != nil {
		return failure(err)
	}
	return reply
}

// RootCommand is Command with the home directory that root has on the nodes, if they have one.
func (l *Lab) RootCommand(ctx context.Context, node int, argv ...string) *exec.Cmd {
	cmd := l.Command(ctx, node, argv...)
	if _, err := os.Stat(l.RootHome()); err == nil {
		cmd.Env = append(cmd.Env, "HOME="+l.RootHome(), "XDG_STATE_HOME=", "SSH_AUTH_SOCK=")
	}
	return cmd
}
