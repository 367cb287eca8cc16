package exporter

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/wait"
)

// AlertsVariable is the environment variable that can have the path of the alerts file. The unit for a token sets it.
const AlertsVariable = "QUORATE_ALERTS"

// alertsInterval is how often the alerts file is read.
const alertsInterval = 5 * time.Second

// An alertsText is one reading of the alerts file.
type alertsText struct {
	Path    string // "" if the exporter has no such file
	Exists  bool
	Text    []byte
	Failure string // why an existing file cannot be read
	Hidden  string // what to do so that a file is read
}

// alertsPath returns the path of the alerts file, or "".
func (f *Config) alertsPath(m machine) string {
	switch {
	case f.AlertsFile != "":
		return f.AlertsFile
	case m.Node:
		return filepath.Join(f.PVE.Etc, filepath.Base(alertconfig.Path))
	case f.FlagsFile != "":
		return filepath.Join(filepath.Dir(f.FlagsFile), "alerts.yaml")
	}
	return ""
}

// ReadAlertsFile returns the settings that an exporter with these flags gets from its alerts file, or only the mistake of that file.
// isNode says whether this machine is a node of Proxmox VE.
func (f *Config) ReadAlertsFile(isNode bool) (settings normal.Settings, exists bool) {
	t := readAlertsText(f.alertsPath(machine{Node: isNode}))
	settings, err := alertconfig.ReadSettings(t.Path, t.Text)
	switch {
	case t.Failure != "":
		settings.Mistake.Text = t.Failure
	case err != nil:
		settings.Mistake = alertconfig.MistakeOf(err)
	}
	return settings, t.Exists
}

// alertsHandler returns the handler that reads the alerts file. While pmxcfs does not run, a file in it is unknown, and not missing.
func (f *Config) alertsHandler(m machine) privsep.Handler {
	path := f.alertsPath(m)
	read := func() (alertsText, error) { return readAlertsText(path), nil }
	if m.Node && filepath.Dir(path) == filepath.Clean(f.PVE.Etc) {
		read = pve.FromFiles(f.PVE.Etc, func(etc fs.FS) (alertsText, error) {
			_, err := fs.Stat(etc, ".members")
			return readAlertsText(path), err
		})
	}
	return handler("the alerts file", read)
}

func readAlertsText(path string) alertsText {
	t := alertsText{Path: path}
	if path == "" {
		t.Hidden = "start the exporter with `--alerts=FILE`"
		return t
	}

	_, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrPermission):
		t.Hidden = fmt.Sprintf("let the exporter open the folder of its alerts file: `chmod 600 %[1]s/token; chmod 711 %[1]s`", filepath.Dir(path))
		return t
	case errors.Is(err, fs.ErrNotExist):
		return t
	}

	t.Exists = true
	if t.Text, err = textfile.Read(path, alertconfig.MaxSize); err != nil {
		t.Failure = fmt.Sprintf("cannot read the alerts file: %v", err)
	}
	return t
}

// An alertsFile follows the user's alerts file. Only one goroutine may call take.
type alertsFile struct {
	log      *slog.Logger
	lastGood store.Record
	last     alertsText
	hasGood  bool // a file that is not empty is in effect
	current  atomic.Pointer[normal.Settings]
}

// savedAlerts is the last good file, for a start at which the file has a mistake or cannot be read.
type savedAlerts struct {
	Version int    `json:"version"`
	Text    []byte `json:"text,omitempty"`
}

func newAlertsFile(lastGood store.Record, log *slog.Logger) *alertsFile {
	a := &alertsFile{log: log, lastGood: lastGood}
	var saved savedAlerts
	var settings normal.Settings
	if json.Unmarshal(lastGood.Load(), &saved) == nil {
		settings, _ = alertconfig.ReadSettings("", saved.Text) // after an error, the defaults apply
	}
	a.hasGood = len(saved.Text) > 0
	a.current.Store(&settings)
	return a
}

// Settings returns those of the last good file.
func (a *alertsFile) Settings() normal.Settings { return *a.current.Load() }

// Status returns that of the file as a source. It has metrics only while the file has a mistake.
func (a *alertsFile) Status() source.Status {
	return source.Status{Name: normal.Source, Configured: a.Settings().Mistake.Text != ""}
}

// take applies a reading of the file, if that has changed.
func (a *alertsFile) take(t alertsText) {
	isSame := t.Path == a.last.Path && t.Exists == a.last.Exists && t.Failure == a.last.Failure && t.Hidden == a.last.Hidden
	if isSame && bytes.Equal(t.Text, a.last.Text) {
		return
	}
	a.last = t

	settings, err := alertconfig.ReadSettings(t.Path, t.Text)
	switch {
	case t.Failure != "":
		err = errors.New(t.Failure)
	case t.Hidden != "" && t.Path != "" && a.hasGood: // the file is probably still there
		err = errors.New("cannot read the alerts file any more: " + t.Hidden)
	}
	if err != nil {
		a.log.Warn("the alerts file has a mistake; the last good settings stay in effect", "err", err)
		settings = a.Settings()
		settings.Path = t.Path
		settings.Mistake = alertconfig.MistakeOf(err)
		a.current.Store(&settings)
		return
	}

	settings.Hidden = t.Hidden
	a.current.Store(&settings)
	switch {
	case t.Path == "":
	case t.Hidden != "":
		a.log.Warn("no alerts file is read", "file", t.Path, "advice", t.Hidden)
	case settings.RuleKeys != nil:
		a.log.Info("the alerts file is read; its keys for, severity, labels and groups need the command that writes the rules",
			"file", t.Path, "command_for_the_core", settings.RuleCommand())
	case t.Exists:
		a.log.Info("the alerts file is in effect", "file", t.Path)
	case a.hasGood:
		a.log.Info("the alerts file is gone; the default limits apply", "file", t.Path)
	default:
		a.log.Debug("there is no alerts file; the default limits apply", "file", t.Path)
	}
	a.hasGood = len(t.Text) > 0
	a.save(t.Text)
}

func (a *alertsFile) save(text []byte) {
	data, _ := json.Marshal(savedAlerts{Version: 1, Text: text}) // cannot fail for a number and bytes
	before := a.lastGood.Load()
	if bytes.Equal(data, before) || before == nil && len(text) == 0 {
		return
	}
	if err := a.lastGood.Save(data); err != nil {
		a.log.Debug("cannot save the last good alerts file", "err", err) // the store reports that too
	}
}

// openAlertsFile reads the alerts file now, and then follows it.
func (s *Sources) openAlertsFile(ctx context.Context, kept *store.Store, root *privsep.Client, log *slog.Logger) {
	file := newAlertsFile(kept.AlertsFile(), log)
	refresh := func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		if t, err := call[alertsText](ctx, root, readAlerts); err == nil {
			file.take(t)
		} else {
			log.Debug("the alerts file is not read; the last good settings stay in effect", "err", err)
		}
	}

	refresh(ctx)
	s.Normal = file.Settings
	s.Statuses["faults"] = append(s.Statuses["faults"], file.Status)
	s.Loop(func(ctx context.Context) error {
		for wait.Sleep(ctx, alertsInterval) == nil {
			refresh(ctx)
		}
		return nil
	})
}
