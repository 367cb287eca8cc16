package exporter

import (
	"bytes"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/exporter-toolkit/web"

	"github.com/quorate/quorate/internal/wait"
)

// plainProgram returns an exporter that is not on a node. addresses and urls are lists with spaces.
func plainProgram(home, addresses, urls string) *Program {
	listen := strings.Fields(addresses)
	p := &Program{
		Web:       &web.FlagConfig{WebListenAddresses: &listen, WebSystemdSocket: new(bool)},
		StateHome: func() (string, error) { return home, nil },
	}
	p.Sources.PVE.URLs = strings.Fields(urls)
	return p
}

func TestEachInstanceFindsItsOwnStateDirectory(t *testing.T) {
	home := t.TempDir()
	for _, tt := range []struct{ name, addresses, urls, want string }{
		{"the first start", "", "https://pve3:8006 https://pve2:8006", "9921/pve2"},
		{"another order and spelling", "", "PVE2 https://pve3/", "9921/pve2"},
		{"a further node", "", "pve1 pve2 pve3", "9921/pve2"},
		{"the port is opened", ":9921", "pve2 pve3", "9921/pve2"},
		{"a further address", "192.0.2.1:9921 localhost:9921", "pve2 pve3", "9921/pve2"},
		{"another cluster", "", "lab1", "9921/lab1"},
		{"another cluster behind the same host", "", "pve2:8007", "9921/pve2_8007"},
		{"another port", "localhost:9931", "pve2 pve3", "9931/pve2"},
		{"another address", "192.0.2.1:9921", "pve2 pve3", "192.0.2.1_9921/pve2"},
		{"a URL with a password", "", "https://root:s3cret@pve2", "9921/no-url"},
		{"a host that is a path", "", "..", "9921/_."},
	} {
		p := plainProgram(home, tt.addresses, tt.urls)
		lock := p.useDefaultStateDir(slog.New(slog.DiscardHandler))
		if want := filepath.Join(home, "quorate-exporter", tt.want); p.Sources.StateDir != want {
			t.Errorf("%s: got %q, want %q", tt.name, p.Sources.StateDir, want)
		}
		if err := lock.Close(); err != nil {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
}

func TestTheDefaultStateDirectoryIsOnlyForAPlainExporter(t *testing.T) {
	for name, change := range map[string]func(*Program){
		"a node":            func(p *Program) { p.Sources.PVE.Etc = t.TempDir() },
		"a given directory": func(p *Program) { p.Sources.StateDir = "/state" },
		"an empty flag":     func(p *Program) { p.StateDirGiven = true },
	} {
		p := plainProgram(t.TempDir(), "", "pve1")
		change(p)
		want := p.Sources.StateDir
		if lock := p.useDefaultStateDir(slog.New(slog.DiscardHandler)); lock != nil || p.Sources.StateDir != want {
			t.Errorf("%s: got %q, want %q", name, p.Sources.StateDir, want)
		}
	}
}

func TestAStateDirectoryHasOneExporterAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		first, err := lockStateDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := lockStateDir(dir); !errors.Is(err, wait.ErrTimeout) {
			t.Fatalf("beside a running exporter: got %v, want a timeout", err)
		}

		time.AfterFunc(EndTime, func() { _ = first.Close() })
		second, err := lockStateDir(dir)
		if err != nil {
			t.Fatalf("after an exporter that is slow to stop: %v", err)
		}
		_ = second.Close()
	})
}

func TestOnlyTheDefaultOfLocalhostLogsHowToOpenThePort(t *testing.T) {
	for addresses, want := range map[string]bool{"": true, "127.0.0.1:9921": false, ":9921": false} {
		var log bytes.Buffer
		plainProgram("", addresses, "pve1").useDefaultAddress(slog.New(slog.NewTextHandler(&log, nil)))
		if strings.Contains(log.String(), "add --web.listen-address=:9921") != want {
			t.Errorf("with the address %q, the log is %q", addresses, &log)
		}
	}
}
