package install

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/alecthomas/units"
	"github.com/prometheus/common/model"
)

// SettingsFile stores the Settings of a cluster. It is in /etc/pve, so the settings survive the loss of all nodes with a pager.
const SettingsFile = "/etc/pve/priv/quorate-pager.json"

// Settings are what the user has chosen with flags of `quorate pager install`. A zero value leaves the choice to Quorate.
type Settings struct {
	Retention     model.Duration `json:"retention,omitempty"`
	DiskLimit     int64          `json:"diskLimit,omitempty"`   // bytes
	MemoryLimit   int64          `json:"memoryLimit,omitempty"` // bytes
	KeepAllSeries bool           `json:"keepAllSeries,omitempty"`
	RemoteWrite   string         `json:"remoteWrite,omitempty"`  // URL, which can have a user and a password
	ReplicaLabel  string         `json:"replicaLabel,omitempty"` // for remote write: the label whose value is the pager's node
}

const settingsVersion = 1

type storedSettings struct {
	Version int `json:"version"`
	Settings
}

// ParseSettings reads SettingsFile. An empty text has no settings.
func ParseSettings(text string) (Settings, error) {
	if text == "" {
		return Settings{}, nil
	}
	var stored storedSettings
	if json.Unmarshal([]byte(text), &stored) != nil || stored.Version != settingsVersion { // the error could quote a password
		return Settings{}, errors.New(SettingsFile + " is damaged, or is of a newer version: remove it, and give the flags of `quorate pager install` again")
	}
	return stored.Settings, nil
}

// Text returns the content of SettingsFile.
func (s Settings) Text() []byte {
	text, _ := json.MarshalIndent(storedSettings{settingsVersion, s}, "", "  ") // cannot fail for these types
	return append(text, '\n')
}

// Secrets returns the parts of the settings that must not appear in any output: the password for remote write, alone and with its user.
func (s Settings) Secrets() []string {
	u, err := url.Parse(s.RemoteWrite)
	if err != nil || u.User == nil {
		return nil
	}
	password, _ := u.User.Password()
	return []string{password, u.User.String()}
}

// SettingFlags are the flags as the user has written them. An empty one keeps the stored setting.
type SettingFlags struct {
	Retention, DiskLimit, MemoryLimit string // "auto" removes the setting
	RemoteWrite, ReplicaLabel         string // "none" removes the setting
	KeepAllSeries                     *bool
}

const (
	mebibyte = 1 << 20
	gibibyte = 1 << 30

	minRetention   = 24 * time.Hour
	minDiskLimit   = 256 * mebibyte
	minMemoryLimit = 256 * mebibyte
)

// With returns the settings with the flags applied. read reads a file on the user's machine; --remote-write can name such a file.
func (s Settings) With(f SettingFlags, read func(path string) ([]byte, error)) (_ Settings, err error) {
	switch f.Retention {
	case "":
	case "auto":
		s.Retention = 0
	default:
		if s.Retention, err = model.ParseDuration(f.Retention); err != nil || time.Duration(s.Retention) < minRetention {
			return s, fmt.Errorf("--retention: expected auto, or a time of at least one day such as 90d or 1y, got %q", f.Retention)
		}
	}

	if s.DiskLimit, err = parseLimit("--disk-limit", f.DiskLimit, s.DiskLimit, minDiskLimit); err != nil {
		return s, err
	}
	if s.MemoryLimit, err = parseLimit("--memory-limit", f.MemoryLimit, s.MemoryLimit, minMemoryLimit); err != nil {
		return s, err
	}
	if f.KeepAllSeries != nil {
		s.KeepAllSeries = *f.KeepAllSeries
	}

	switch f.RemoteWrite {
	case "":
	case "none":
		s.RemoteWrite = ""
		s.ReplicaLabel = ""
	default:
		if s.RemoteWrite, err = parseRemoteWrite(f.RemoteWrite, read); err != nil {
			return s, fmt.Errorf("--remote-write: %w", err)
		}
	}

	switch label := f.ReplicaLabel; {
	case label == "":
	case label == "none":
		s.ReplicaLabel = ""
	case s.RemoteWrite == "":
		return s, errors.New("--remote-write-replica-label needs --remote-write")
	case !model.LegacyValidation.IsValidLabelName(label) || !strings.Contains(label, "replica"):
		return s, fmt.Errorf("--remote-write-replica-label: expected the name of a label with the word replica, such as __replica__, got %q", label)
	default:
		s.ReplicaLabel = label
	}
	return s, nil
}

// parseLimit returns the bytes of a size such as 2G, 2GB or 1.5GiB. All units are powers of 1024, as in systemd and Prometheus. An empty
// text gives stored, and "auto" gives 0.
func parseLimit(flag, text string, stored, least int64) (int64, error) {
	switch text {
	case "":
		return stored, nil
	case "auto":
		return 0, nil
	}

	// Reduce 2G, 2gb and 2 GiB to 2G, and parse that as 2GiB.
	short := strings.ToUpper(strings.ReplaceAll(text, " ", ""))
	short = strings.TrimSuffix(short, "B")
	short = strings.TrimSuffix(short, "I")
	size, err := units.ParseBase2Bytes(short + "iB")
	if err != nil || int64(size) < least {
		return 0, fmt.Errorf("%s: expected auto, or a size of at least %dM such as 4G, got %q", flag, least/mebibyte, text)
	}
	return int64(size) / mebibyte * mebibyte, nil // rounded down to whole MiB
}
