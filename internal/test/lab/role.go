package lab

import (
	"context"
	"fmt"
	"os"
)

// RoleCommand is the first argument of the program when a lab starts it as one of its own daemons. The arguments after
// it are for PlayRole.
const RoleCommand = "role"

const roleReady = "the daemon is ready"

// A role is what the lab's own program does as a daemon. It calls ready once, and ends with ctx.
type role = func(ctx context.Context, l *Lab, arg string, ready func()) error

func roles() map[string]role {
	return map[string]role{
		keeperName:    func(ctx context.Context, l *Lab, _ string, ready func()) error { ready(); return l.keep(ctx) },
		pveName:       func(ctx context.Context, l *Lab, _ string, ready func()) error { return l.servePVE(ctx, ready) },
		demoName:      serveDemo,
		pagerName:     func(ctx context.Context, l *Lab, at string, ready func()) error { return l.servePager(ctx, at, ready) },
		emptyName:     func(ctx context.Context, l *Lab, _ string, ready func()) error { return l.serveEmpty(ctx, ready) },
		forwardName:   forward,
		disturberName: disturb,
		shellName:     runOnSimulatedNode,
		holdName:      holdSocket,
		stuckName:     migrateSlowly,
	}
}

// PlayRole is what this process does if a lab has started it with RoleCommand and args.
func PlayRole(ctx context.Context, args []string) error {
	if len(args) != 3 || roles()[args[0]] == nil {
		return fmt.Errorf("%s %q: only a lab starts this", RoleCommand, args)
	}
	l, err := Open(args[1], nil)
	if err != nil {
		return err
	}
	if err := roles()[args[0]](ctx, l, args[2], func() { fmt.Println(roleReady) }); err != nil {
		return fmt.Errorf("%s: %w", args[0], err)
	}
	return nil
}

// startRole starts the lab's own program as a daemon on the machine.
func (l *Lab) startRole(ctx context.Context, name, role, arg string) error {
	self, err := l.self()
	if err != nil {
		return err
	}
	return l.StartDaemon(ctx, Daemon{Name: name, Argv: []string{self, RoleCommand, role, l.o.Dir, arg}, Ready: logs(roleReady)})
}

// self is the program that plays the roles.
func (l *Lab) self() (string, error) {
	if l.o.Self != "" {
		return l.o.Self, nil
	}
	return os.Executable()
}
