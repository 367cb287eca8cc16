package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// processMark is in the environment of each process that a lab starts, with the lab's directory. Children inherit it.
const processMark = "QUORATE_LAB_PROCESS="

// identity names one process. A pid is used again; together with the start time it is unique.
type identity struct {
	Pid   int
	Start uint64 // clock ticks since the boot
	Boot  string // boot id
}

func identify(pid int) (identity, error) {
	start, _, err := processStart(pid)
	return identity{Pid: pid, Start: start, Boot: bootID()}, err
}

const bootIDFile = "/proc/sys/kernel/random/boot_id"

func bootID() string {
	text, _ := os.ReadFile(bootIDFile) // without /proc no process is found
	return strings.TrimSpace(string(text))
}

// nodeBootID returns an ID for a new boot of a node. It differs from the machine's only in its first group, so that the lab's own
// program recognises the machine's boot on that node too.
func nodeBootID() string {
	_, machine, _ := strings.Cut(bootID(), "-")
	return fmt.Sprintf("%08x-%s", rand.Uint32(), machine)
}

// isThisBoot reports whether an ID was read in this boot of the machine, on any node.
func isThisBoot(id string) bool {
	_, machine, _ := strings.Cut(id, "-")
	_, current, _ := strings.Cut(bootID(), "-")
	return machine == current
}

// alive is false for a zombie, which only waits for its parent.
func (id identity) alive() bool {
	start, state, err := processStart(id.Pid)
	return err == nil && start == id.Start && state != 'Z' && state != 'X' && isThisBoot(id.Boot)
}

// signal fails with os.ErrProcessDone if the process has ended.
func (id identity) signal(sig syscall.Signal) error {
	// FindProcess opens a pidfd. After that the pid cannot pass to another process, so alive is checked second.
	process, err := os.FindProcess(id.Pid)
	if err != nil || !id.alive() {
		return os.ErrProcessDone
	}
	defer func() { _ = process.Release() }()
	return process.Signal(sig)
}

// stop sends a signal and returns when the process has ended. After 30 seconds it sends SIGKILL.
func (id identity) stop(ctx context.Context, sig syscall.Signal) error {
	for _, sig := range []syscall.Signal{sig, syscall.SIGKILL} {
		if err := id.signal(sig); errors.Is(err, os.ErrProcessDone) {
			return nil
		} else if err != nil {
			return err
		}
		_ = id.signal(syscall.SIGCONT) // a stopped process handles only SIGKILL
		if id.ended(ctx) == nil {
			return nil
		}
	}
	return fmt.Errorf("pid %d still runs after SIGKILL", id.Pid)
}

// ended returns when the process has ended, with an error if that takes longer than 30 seconds.
func (id identity) ended(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	return wait(ctx, func() error {
		if id.alive() {
			return fmt.Errorf("pid %d still runs", id.Pid)
		}
		return nil
	})
}

func processStart(pid int) (start uint64, state byte, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	return parseStat(string(text))
}

// parseStat reads the state and the start time from /proc/PID/stat. The name of the process may contain spaces and
// parentheses, so the fields are counted from the last parenthesis. A process whose main thread has ended is a zombie
// only when all its threads have ended: until then its sockets are open.
func parseStat(text string) (start uint64, state byte, err error) {
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
	if len(fields) < 20 || len(fields[0]) != 1 || fields[0] < "A" || fields[0] > "z" {
		return 0, 0, fmt.Errorf("unknown process status %q", text)
	}
	state = fields[0][0]
	if threads := fields[17]; state == 'Z' && threads != "0" && threads != "1" {
		state = 'R'
	}
	start, err = strconv.ParseUint(fields[19], 10, 64)
	return start, state, err
}

// processes finds the processes in some network namespaces and, if marked is true, all others that the lab has started.
// This process is not one of them.
func (l *Lab) processes(namespaces []string, marked bool) ([]identity, error) {
	var networks []string
	for _, path := range namespaces {
		var info unix.Stat_t
		if err := unix.Stat(path, &info); err != nil {
			return nil, err
		}
		networks = append(networks, fmt.Sprintf("net:[%d]", info.Ino))
	}
	paths, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return nil, err
	}
	mark := []byte(processMark + l.o.Dir + "\x00")
	var found []identity
	for _, path := range paths {
		pid, _ := strconv.Atoi(filepath.Base(path))
		id, err := identify(pid) // first, so that a signal cannot reach a later process with this pid
		if err != nil || pid == os.Getpid() {
			continue
		}
		network, _ := os.Readlink(path + "/ns/net") // fails if the process has just ended
		environment, _ := os.ReadFile(path + "/environ")
		if (slices.Contains(networks, network) || marked && bytes.Contains(environment, mark)) && id.alive() {
			found = append(found, id)
		}
	}
	return found, nil
}

// kill ends processes until find returns none. A process may have started another one before it was killed.
func kill(ctx context.Context, find func() ([]identity, error)) error {
	return wait(ctx, func() error {
		found, err := find()
		if err != nil {
			return permanent(err)
		}
		for _, id := range found {
			if err := id.signal(syscall.SIGKILL); err != nil && !errors.Is(err, os.ErrProcessDone) {
				return permanent(fmt.Errorf("kill %d: %w", id.Pid, err))
			}
		}
		if len(found) > 0 {
			return fmt.Errorf("%d processes still run", len(found))
		}
		return nil
	})
}
