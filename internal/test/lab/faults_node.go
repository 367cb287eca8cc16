package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

func nothing(*Lab) error { return nil }

func threeNodes(l *Lab) error {
	if l.o.Nodes < 3 {
		return errors.New("this fault needs a lab with at least 3 nodes")
	}
	return nil
}

func qdevice(l *Lab) error {
	if !l.o.QDevice {
		return errors.New("this lab has no QDevice (start it with: quorate-lab up --qdevice)")
	}
	return nil
}

// daemon returns a value for Fault.stops: this daemon of the nodes in the arguments.
func daemon(name string) func(context.Context, *Lab, []string) ([]daemonID, error) {
	return func(_ context.Context, _ *Lab, args []string) (all []daemonID, err error) {
		for _, node := range numbers(args) {
			all = append(all, daemonID{node, name})
		}
		return all, nil
	}
}

func lastCorosync(_ context.Context, l *Lab, _ []string) ([]daemonID, error) {
	return []daemonID{{l.o.Nodes, corosyncName}}, nil
}

func qnetd(context.Context, *Lab, []string) ([]daemonID, error) {
	return []daemonID{{qnetdNode, qnetdName}}, nil
}

// powerOff kills all processes of nodes, and sets the ID of their next boot. Their cables are dead already, so that no other node
// gets a last message.
func powerOff(ctx context.Context, l *Lab, f ActiveFault) error {
	unlock, err := l.lockHardware(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return each(numbers(f.Args), func(node int) error {
		holder := l.Pid(node, holderName)
		err := kill(ctx, func() ([]identity, error) {
			running, err := l.processes([]string{l.namespace(node)}, false)
			return slices.DeleteFunc(running, func(id identity) bool { return id.Pid == holder }), err
		})
		if err != nil {
			return err
		}
		_, err = l.Run(ctx, node, "find", "/dev/shm", "-mindepth", "1", "-delete") // ring buffers of corosync
		if err == nil && l.o.Operable {
			err = l.undoCommands(ctx, node) // a boot does
		}
		if err != nil {
			return err
		}
		return l.coverFile(ctx, node, bootIDFile, nodeBootID()+"\n")
	})
}

// withUptime puts a command into a time namespace in which the node has booted when it got its boot ID.
func (l *Lab) withUptime(node int, argv []string) ([]string, error) {
	bootID, err := os.Stat(filepath.Join(l.NodeDir(node), filepath.Base(bootIDFile)))
	if errors.Is(err, fs.ErrNotExist) { // it has never lost power
		return argv, nil
	}
	if err != nil {
		return nil, err
	}

	text, err := os.ReadFile("/proc/uptime")
	if err != nil {
		return nil, err
	}
	var ofMachine float64
	if _, err := fmt.Sscan(string(text), &ofMachine); err != nil {
		return nil, fmt.Errorf("read /proc/uptime: %w", err)
	}

	offset := int(time.Since(bootID.ModTime()).Seconds() - ofMachine)
	return append([]string{"unshare", "--time", fmt.Sprintf("--boottime=%d", offset)}, argv...), nil
}

// coverFile gives a file of the kernel, which all nodes share, another text on one node.
func (l *Lab) coverFile(ctx context.Context, node int, target, text string) error {
	file := filepath.Join(l.NodeDir(node), filepath.Base(target))
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return err
	}

	_, err := l.Run(ctx, node, "sh", "-c", `[ "$1" -ef "$2" ] || mount --bind "$1" "$2"`, "sh", file, target)
	return err
}

// nodesUp are the nodes that no fault has powered off.
func (l *Lab) nodesUp() []int {
	faults := l.inEffect()
	return slices.DeleteFunc(l.Nodes(), func(node int) bool {
		return slices.ContainsFunc(faults, func(f ActiveFault) bool { return f.Name == faultNodeDown && slices.Contains(numbers(f.Args), node) })
	})
}

func forceVotes(ctx context.Context, l *Lab, f ActiveFault) error {
	return l.setExpectedVotes(ctx, numbers(f.Args)[0])
}

// resetVotes restores the configured votes. If too few votes are present for that, corosync accepts them only at its
// start.
func resetVotes(ctx context.Context, l *Lab, f ActiveFault) error {
	if l.setExpectedVotes(ctx, configuredVotes(l.o)) == nil {
		return nil
	}
	return restartCorosync(ctx, l, f)
}

// restartCorosync stops corosync on all nodes at the same time, so that no node keeps a setting, and starts it with the
// configuration that follows from the active faults.
func restartCorosync(ctx context.Context, l *Lab, _ ActiveFault) error {
	for _, node := range l.Nodes() {
		if r, err := l.record(node, corosyncName); err == nil {
			if err := r.stop(ctx, syscall.SIGKILL); err != nil {
				return err
			}
		}
	}
	if err := l.configureCorosync(l.listed(), ""); err != nil {
		return err
	}
	if err := l.revive(ctx); err != nil {
		return err
	}
	return l.waitMembers(ctx)
}
