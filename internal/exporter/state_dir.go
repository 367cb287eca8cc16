package exporter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// StateVariable is the environment variable that can have the state directory. systemd sets it.
const StateVariable = "STATE_DIRECTORY"

// useDefaultStateDir gives an exporter that is not on a node a state directory, if the user has set none. That directory is locked until
// the returned file is closed. The file is nil if the default is not used.
//
// If the default cannot be used, the exporter runs without a state. It can then still report a lost node.
func (p *Program) useDefaultStateDir(log *slog.Logger) (lock *os.File) {
	if p.Sources.StateDir != "" || p.StateDirGiven || p.Sources.isNode() {
		return nil
	}

	dir, err := p.defaultStateDir()
	if err == nil {
		lock, err = lockStateDir(dir)
	}
	if err != nil {
		log.Warn("cannot keep the state, so a restart can fire false alerts; set --state.dir to a directory that only this exporter uses", "err", err)
		return nil
	}

	log.Info("keeping the state", "dir", dir)
	p.Sources.StateDir = dir
	return lock
}

// defaultStateDir returns STATE_HOME/quorate-exporter/LISTENER/NODE. The listener separates exporters that run at the same time. The node
// separates clusters that are read on one port, one after the other. It is that of any URL, so that a user can add and reorder URLs.
func (p *Program) defaultStateDir() (string, error) {
	home, err := p.StateHome()
	if err != nil {
		return "", err
	}
	parent := filepath.Join(home, "quorate-exporter", p.listenerName())

	nodes := nodeNames(p.Sources.PVE.URLs)
	for _, node := range nodes {
		if _, err := os.Stat(filepath.Join(parent, node)); err == nil {
			return filepath.Join(parent, node), nil
		}
	}
	return filepath.Join(parent, nodes[0]), nil
}

// listenerName names the port of the exporter. The name stays the same when a user opens the port to other machines.
func (p *Program) listenerName() string {
	if *p.Web.WebSystemdSocket {
		return "socket"
	}

	var names []string
	for _, address := range p.ListenAddresses() {
		host, port, err := net.SplitHostPort(address)
		if err == nil && slices.Contains([]string{"", "localhost", "127.0.0.1", "0.0.0.0", "::"}, host) {
			return fileName(port)
		}
		names = append(names, fileName(address))
	}
	return slices.Min(names)
}

// nodeNames returns a file name for each valid URL, sorted. Without one, the only name is "no-url".
func nodeNames(urls []string) (names []string) {
	for _, url := range urls {
		if !pve.IsEndpoint(url) { // it can have a password
			continue
		}
		address, _, _ := strings.Cut(strings.TrimPrefix(strings.ToLower(url), "https://"), "/")
		names = append(names, fileName(strings.TrimSuffix(address, ":"+pve.DefaultPort)))
	}

	if names == nil {
		return []string{"no-url"}
	}
	slices.Sort(names)
	return names
}

var unsafeInFileName = regexp.MustCompile(`^\.|[^a-zA-Z0-9.-]`)

func fileName(text string) string { return unsafeInFileName.ReplaceAllString(text, "_") }

// lockStateDir creates and locks a directory. It waits for an exporter that is just stopping.
func lockStateDir(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := openStateFile(filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}

	poll := wait.Poll{What: "another exporter to stop", Every: 100 * time.Millisecond, Limit: EndTime + time.Second}
	err = poll.Until(context.Background(), func(context.Context) (done bool, state string, err error) {
		err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return false, "", nil
		}
		return err == nil, "", err
	})
	if err != nil {
		_ = lock.Close() // nothing was written
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return lock, nil
}
