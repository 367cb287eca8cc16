package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// readProcess returns the service that a running unit has. It is elsewhere if the unit starts a container.
func (s *Stack) readProcess(ctx context.Context, p program, unit string) (service, error) {
	proc, err := s.mainProcess(ctx, unit)
	if errors.Is(err, fs.ErrNotExist) { // the unit has only started something, as with `docker compose up -d`
		return unmanaged(p), nil
	}
	if err != nil {
		return service{}, fmt.Errorf("find the process of %s: %w", unit, err)
	}
	argv, argvErr := proc.CmdLine()
	status, statusErr := proc.NewStatus()
	if err := errors.Join(argvErr, statusErr); err != nil {
		return service{}, fmt.Errorf("read the process of %s: %w", unit, err)
	}
	const effective = 1
	group, err := s.m.GroupName(status.GIDs[effective])
	if err != nil || len(argv) == 0 {
		s.m.Log.Debug("the process of the unit has no known group, or no arguments", "unit", unit, "err", err)
		return unmanaged(p), nil
	}

	svc := service{program: p, owner: theirs, unit: unit, binary: argv[0], group: group}.withArgs(argv[1:])
	if !path.IsAbs(svc.config) {
		dir, _ := proc.Cwd() // without it, the file is not found
		svc.config = path.Join("/", dir, svc.config)
	}
	if svc.isAgent() || !slices.Contains(p.names, path.Base(svc.binary)) || !s.m.Exists(svc.config) {
		s.m.Log.Debug("the unit has no configuration that can be edited", "unit", unit, "program", svc.binary)
		return unmanaged(p), nil
	}
	return svc, nil
}

func (s *Stack) mainProcess(ctx context.Context, unit string) (procfs.Proc, error) {
	out, showErr := s.m.Run(ctx, "systemctl", "show", "--property=MainPID", "--value", unit)
	pid, pidErr := strconv.Atoi(strings.TrimSpace(out))
	proc, procErr := procfs.NewFS(s.m.Path(procfs.DefaultMountPoint))
	if err := cmp.Or(showErr, pidErr, procErr); err != nil {
		return procfs.Proc{}, err
	}
	return proc.Proc(pid)
}

// isListening reports whether a program accepts TCP connections on a port of any address.
func (s *Stack) isListening(port int) (bool, error) {
	proc, err := procfs.NewFS(s.m.Path(procfs.DefaultMountPoint))
	if err != nil {
		return false, err
	}

	const listenState = 0x0A
	//lint:ignore SA1019 The successor, netlink, is only faster, and cannot read the folder of a test.
	for _, read := range []func() (procfs.NetTCP, error){proc.NetTCP, proc.NetTCP6} {
		sockets, err := read()
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // IPv6 can be turned off
			return false, err
		}
		for _, socket := range sockets {
			if socket.LocalPort == uint64(port) && socket.St == listenState {
				return true, nil
			}
		}
	}
	return false, nil
}
