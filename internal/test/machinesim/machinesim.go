// Package machinesim is a machine for the tests of `quorate connect`: a temporary folder, and a systemd that only keeps the state of units.
package machinesim

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/connect/machine"
)

// A Sim has the units of a machine, and the commands that were run on it.
type Sim struct {
	*machine.Machine

	Systemd string            // its version
	DNS     map[string]string // the address of each name; the machine has 192.0.2.7 and 2001:db8::7

	// OnUnit is called for start, restart, reload and stop. Its error fails the command. It can be nil.
	OnUnit func(verb, unit string) error
	// Other runs all commands that the Sim does not know, such as apt-get. If it is nil, they fail.
	Other machine.Runner

	mu       sync.Mutex
	units    map[string]machine.UnitState
	commands []string
}

// New returns a machine with systemd, and whose only group is prometheus.
func New(t testing.TB) *Sim {
	t.Helper()
	s := &Sim{Systemd: "252.39-1~deb12u1", units: map[string]machine.UnitState{}}
	s.Machine = &machine.Machine{Root: t.TempDir(), Run: s.run, Clock: wait.WallClock{}, Log: slog.New(slog.DiscardHandler)}

	s.Groups = &machine.Groups{ByName: findGroup, ByID: findGroup}
	s.Network = &machine.Network{LookupHost: s.lookupHost, Addresses: func() ([]net.Addr, error) {
		return []net.Addr{&net.IPNet{IP: net.ParseIP("192.0.2.7")}, &net.IPNet{IP: net.ParseIP("2001:db8::7")}}, nil
	}}
	for _, dir := range []string{"/etc", "/proc", "/run/systemd/system"} {
		if err := os.MkdirAll(s.Path(dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s *Sim) lookupHost(_ context.Context, host string) ([]string, error) {
	if net.ParseIP(host) != nil {
		return []string{host}, nil
	}
	if address, ok := s.DNS[host]; ok {
		return []string{address}, nil
	}
	return nil, &net.DNSError{Name: host, IsNotFound: true}
}

func findGroup(nameOrID string) (*user.Group, error) {
	group := &user.Group{Name: "prometheus", Gid: strconv.Itoa(os.Getgid())}
	if nameOrID != group.Name && nameOrID != group.Gid {
		return nil, user.UnknownGroupError(nameOrID)
	}
	return group, nil
}

// SetUnit sets the state of a unit.
func (s *Sim) SetUnit(unit string, state machine.UnitState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.units[unit] = state
}

// Commands returns all commands so far, each as one line.
func (s *Sim) Commands() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.commands)
}

func (s *Sim) run(ctx context.Context, argv ...string) (string, error) {
	line := strings.Join(argv, " ")
	unit := argv[len(argv)-1]
	s.mu.Lock()
	s.commands = append(s.commands, line)
	state := s.units[unit]
	s.mu.Unlock()

	verb := ""
	if argv[0] == "systemctl" {
		verb = argv[1]
	}
	switch {
	case verb == "daemon-reload":
		return "", nil
	case verb == "show" && strings.Contains(line, "=Version"):
		return s.Systemd + "\n", nil
	case verb == "show" && strings.Contains(line, "ActiveState"):
		return show(state), nil
	case verb == "enable", verb == "disable":
		state.Enabled = verb == "enable"
	case verb == "reload" && !state.Active:
		return "", fmt.Errorf("%s is not active, cannot reload", unit)
	case verb == "start", verb == "restart", verb == "reload", verb == "stop":
		if s.OnUnit != nil {
			if err := s.OnUnit(verb, unit); err != nil {
				return "", err
			}
		}
		state.Active = verb != "stop"
	case s.Other != nil:
		return s.Other(ctx, argv...)
	default:
		return "", fmt.Errorf("the simulated machine has no command `%s`", line)
	}

	state.Exists = true
	s.SetUnit(unit, state)
	return "", nil
}

func show(state machine.UnitState) string {
	load, file, active := "not-found", "disabled", "inactive"
	if state.Exists {
		load = "loaded"
	}
	if state.Enabled {
		file = "enabled"
	}
	if state.Active {
		active = "active"
	}
	return "LoadState=" + load + "\nActiveState=" + active + "\nUnitFileState=" + file + "\n"
}
