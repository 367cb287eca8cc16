package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
)

// A Host is a node that can run the unit.
type Host struct {
	Node    string
	Shell   nodes.Shell
	Program string // path of quorate on the node
}

// runtimeUnitDir is the directory for units that last until the next boot. It exists only if systemd runs (sd_booted(3)).
const runtimeUnitDir = "/run/systemd/system"

// ReadyText is the output of `quorate operation check` on a node that can log in to the others.
func ReadyText(version string) string { return "ready: " + version + "\n" }

// FindHost returns the first of the nodes that can run a unit. Such a node has quorate in this version at one of the paths in programs,
// and can log in to the other nodes without a person. If no node can, the error is the reason of the first node.
func FindHost(ctx context.Context, set nodes.Set, names, programs []string, version string) (Host, error) {
	firstErr := errors.New("no node is online")
	for i, node := range names {
		h := Host{Node: node, Shell: set.Shell(node)}
		var err error
		if h.Program, err = h.findProgram(ctx, programs, version); err == nil {
			return h, nil
		}
		if i == 0 {
			firstErr = err
		}
	}
	return Host{}, firstErr
}

// findProgram returns the first path in programs that exists on the node. It runs `quorate operation check` with that program, and returns
// an error if the check fails or prints another version.
func (h Host) findProgram(ctx context.Context, programs []string, version string) (string, error) {
	limited, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()

	exist, err := nodes.PathsExist(limited, h.Shell, append([]string{runtimeUnitDir}, programs...)...)
	if err != nil {
		return "", err
	}
	hasSystemd, hasProgram := exist[0], exist[1:]
	if !hasSystemd {
		return "", fmt.Errorf("systemd does not run on %s", h.Node)
	}
	i := slices.Index(hasProgram, true)
	if i < 0 {
		return "", fmt.Errorf("quorate is not installed on %s; `quorate setup` installs it", h.Node)
	}

	out, err := run(ctx, h.Shell, nodes.Query(programs[i], "operation", "check"))
	failed, ran := errors.AsType[*nodes.CommandError](err)
	switch {
	case err == nil && out == ReadyText(version):
		return programs[i], nil
	case ran && failed.Code == ExitNotReady:
		return "", fmt.Errorf("%s cannot log in to the nodes: %s", h.Node, strings.TrimPrefix(strings.TrimSpace(failed.Stderr), "quorate: "))
	case err == nil || ran:
		return "", fmt.Errorf("%s has another version of quorate; `quorate setup` installs this one, "+
			"but needs --package=FILE if only the node has quorate as a package", h.Node)
	}
	return "", err
}

// ExitNotReady is the exit code of `quorate operation check` if a login fails.
const ExitNotReady = 3

// unitText is the template of the unit file. Its arguments are the kind of the operation, the program and the ID, but never free text
// of the user.
//
// At a shutdown, systemd stops this unit before the units in After. So pmxcfs still runs when the operation publishes that its node
// reboots.
const unitText = `# Written by quorate, which removes this file when the operation has ended.
[Unit]
Description=Quorate operation %[1]s
After=network-online.target pve-cluster.service corosync.service pveproxy.service ssh.service
Wants=network-online.target
ConditionPathExists=%[2]s
StartLimitIntervalSec=600
StartLimitBurst=20

[Service]
Type=exec
Environment=HOME=/root
ExecStart=%[2]s operation run %[3]s
Restart=on-failure
RestartSec=5
KillMode=mixed
TimeoutStopSec=45

[Install]
WantedBy=multi-user.target
`

// unitFile returns the path of the unit file: in /etc if the operation continues after a boot, and otherwise in /run.
func (d directory) unitFile(r Request) string {
	if r.AtBoot {
		return "/etc/systemd/system/" + d.unit()
	}
	return runtimeUnitDir + "/" + d.unit()
}

// Start starts the unit of a request. If it returns an error, it is certain that the operation does not run.
func Start(ctx context.Context, h Host, r Request) error {
	d := directory{h.Shell, r.ID}
	r.HasInput = len(r.Input) > 0

	err := d.install(ctx, h.Program, r)
	if err == nil {
		// If the connection fails, systemctl may still have started the unit. So only a failure of systemctl itself is an error here. In
		// all other cases, Follow finds out whether the unit runs.
		_, err = run(ctx, h.Shell, nodes.Change("systemctl", "start", "--no-block", d.unit()))
		if _, refused := errors.AsType[*nodes.CommandError](err); !refused {
			return nil
		}
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commandLimit)
	defer cancel()
	_ = d.removeUnit(ctx, r)
	_, _ = run(ctx, h.Shell, nodes.RemoveTree(d.path(""))) // errors of the cleanup would hide the cause in err
	return fmt.Errorf("cannot start a unit on %s: %w", h.Node, err)
}

// install writes all that a unit needs to its node: the request, the unit file and the input.
func (d directory) install(ctx context.Context, program string, r Request) (err error) {
	if r.Made, err = nodeTime(ctx, d.shell); err != nil {
		return err
	}
	if err := d.write(ctx, requestFile, r); err != nil {
		return err
	}
	if _, err := run(ctx, d.shell, d.installCommands(program, r)...); err != nil {
		return err
	}
	if r.HasInput {
		return d.writeInput(ctx, r.Input)
	}
	return nil
}

// installCommands returns the commands that create the unit. They also enable a unit that has to continue after a boot.
func (d directory) installCommands(program string, r Request) []nodes.Command {
	var commands []nodes.Command
	written := []string{d.unitFile(r)}
	// A program outside the installed paths, for example in /tmp, can be gone after a boot. So the unit runs a copy of it.
	if !slices.Contains(nodes.ProgramPaths(), program) {
		commands = append(commands, nodes.Change("cp", "--preserve", program, d.path(programFile)))
		program = d.path(programFile)
		written = append(written, program)
	}
	commands = append(commands, nodes.WriteFile(d.unitFile(r), "0644", fmt.Appendf(nil, unitText, r.Kind, program, r.ID)))
	if !r.AtBoot {
		return commands
	}

	// sync makes sure that the unit is still there after a power cut.
	syncWords := append([]string{"sync", "/etc/systemd/system/multi-user.target.wants"}, written...)
	return append(commands, nodes.Change("systemctl", "enable", d.unit()), nodes.Change(syncWords...))
}

// removeUnit removes the unit, the copy of the program and the input. The request, the events and the result stay.
func (d directory) removeUnit(ctx context.Context, r Request) error {
	link := "/etc/systemd/system/multi-user.target.wants/" + d.unit()
	files := []string{link, d.unitFile(r), d.path(programFile)}
	if r.HasInput {
		files = append(files, d.inputFile())
	}
	_, err := run(ctx, d.shell, nodes.RemoveFile(files...), nodes.Change("systemctl", "daemon-reload"))
	return err
}
