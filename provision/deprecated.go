package provision

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
)

// OSResolver is [Terminal].
//
// Deprecated: Use [Terminal].
type OSResolver = Terminal

// Names returns the names of the nodes in the cluster file.
//
// Deprecated: Use [spec.Cluster.NodeNames].
func Names(c *spec.Cluster) []string { return c.NodeNames() }

// Fresh is [FileForMachines].
//
// Deprecated: Use [FileForMachines].
func Fresh(password spec.Secret, machines []string) (*spec.Cluster, error) {
	return FileForMachines(password, machines)
}

// Discover is [ReadMachines].
//
// Deprecated: Use [ReadMachines].
func Discover(ctx context.Context, c *spec.Cluster, set nodes.Set, want nodes.Want) ([]spec.Machine, error) {
	return ReadMachines(ctx, c, set, want)
}

// Living is [FileFromCluster].
//
// Deprecated: Use [FileFromCluster].
func Living(ctx context.Context, read ClusterFile, dir string) (*spec.Cluster, error) {
	return FileFromCluster(ctx, read, dir)
}

// LivingAt is [FileFromNode].
//
// Deprecated: Use [FileFromNode].
func LivingAt(ctx context.Context, host string, r spec.Resolver, redact *engine.Redactor, c Connection) (*spec.Cluster, error) {
	return FileFromNode(ctx, host, r, redact, c)
}

// RootsSSH returns the SSH settings for a login as root, with the keys of the SSH agent and of the current user.
//
// Deprecated: Fill a [spec.SSHAccess].
func RootsSSH() spec.SSHAccess { return rootSSH() }

// Exists returns whether a file exists and is not empty.
//
// Deprecated: Use [os.Stat].
func (OSFiles) Exists(path string) (bool, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return info.Size() > 0, nil
}

// WriteJSON writes the report as indented JSON.
//
// Deprecated: Use [engine.WriteJSON].
func (r Report) WriteJSON(w io.Writer) error { return engine.WriteJSON(w, r) }

// Look runs the preflight checks, except those in ignore.
//
// Deprecated: Set Session.Ignore, and use [Session.Check].
func (s *Session) Look(ctx context.Context, ignore []string) (preflight.Report, error) {
	before := s.Ignore
	defer func() { s.Ignore = before }()
	s.Ignore = ignore
	return s.Check(ctx)
}

// TakeBack applies the steps of Session.Undo, and returns the exit code.
//
// Deprecated: Use [Session.Apply].
func (s *Session) TakeBack(ctx context.Context) (int, error) { return s.Apply(ctx, nil) }
