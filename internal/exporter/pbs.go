package exporter

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/wait"
)

// DefaultPBSTokenFile has the tokens of Proxmox Backup Server on a node.
const DefaultPBSTokenFile = "/etc/quorate/pbs-tokens"

// PBSConfig has the settings for Proxmox Backup Server. All others come from the storages of the cluster.
type PBSConfig struct {
	TokenFile  string
	TokenGiven bool // the user set TokenFile, so a missing file is an error

	file textfile.Reloader
}

// tokenText returns the valid lines of the file of tokens. It runs in the root process.
func (f *PBSConfig) tokenText() (string, error) {
	if f.TokenFile == "" {
		return "", nil
	}

	data, err := f.file.Read(f.TokenFile)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !f.TokenGiven:
		return "", nil
	case err != nil && strings.Contains(f.TokenFile, "!"): // the error would show the secret
		return "", malformedError{"--pbs.token-file takes the name of a file: write the server and its token into one"}
	case err != nil:
		return "", fmt.Errorf("read the tokens of Proxmox Backup Server: %w", err)
	}

	tokens, err := pbs.ParseTokens(f.TokenFile, data)
	if err != nil {
		return "", malformedError{err.Error()}
	}
	return string(tokens.File()), nil
}

// PBSTokens returns the tokens of Proxmox Backup Server. There are none if the default file does not exist.
func PBSTokens(ctx context.Context, root *privsep.Client) (pbs.Tokens, error) {
	text, err := call[string](ctx, root, readPBSTokens)
	if err != nil {
		return nil, err
	}
	return pbs.ParseTokens("the tokens", []byte(text))
}

// openPBS opens the source for the backups on Proxmox Backup Server. The token can come later, so it is opened without one too.
func (f *Config) openPBS(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) error {
	api, err := f.PVE.pageAPI(ctx, s, root, log)
	if api == nil {
		return err
	}
	s.ReadPBS(pbs.Config{API: api, Log: log, Tokens: func(ctx context.Context) (pbs.Tokens, error) { return PBSTokens(ctx, root) }})
	return nil
}

// ReadPBS adds the source for the backups on Proxmox Backup Server. For a remote exporter, call it after ReadThroughAPI.
func (s *Sources) ReadPBS(c pbs.Config) {
	servers := pbs.NewWatch(c)
	s.PBS = servers
	s.Loop(servers.Run)
	s.Statuses["faults"] = append(s.Statuses["faults"], servers.Status)

	if s.remote == nil { // a remote exporter has the tasks of all nodes already
		starts := watch.NewNodeBackupStarts(c.API)
		s.BackupStarts = starts
		s.Loop(func(ctx context.Context) error { followBackupStarts(ctx, starts, servers, c.Log); return nil })
	}
}

const (
	backupStartsInterval = 5 * time.Minute
	// firstTokenInterval is how often an exporter on a node looks whether it has got a token.
	firstTokenInterval = 10 * time.Second
)

// followBackupStarts reads the tasks of all nodes while there is a token, until ctx ends.
func followBackupStarts(ctx context.Context, starts *watch.NodeBackupStarts, servers *pbs.Watch, log *slog.Logger) {
	reads := source.NewChangeLog(log, "cannot check for missing backups", "missing backups are checked again")
	for pause := time.Second; wait.Sleep(ctx, pause) == nil; {
		pause = firstTokenInterval
		if !servers.IsUsed() {
			continue
		}

		pause = backupStartsInterval
		limited, cancel := context.WithTimeout(ctx, backupStartsInterval)
		if err := starts.Read(limited); ctx.Err() == nil {
			reads.Report(err)
		}
		cancel()
	}
}
