package exporter

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/exporter/privsep"
)

func TestTheRequestsOfTheStatusPageHaveHandlersOnEachMachine(t *testing.T) {
	for _, etc := range []string{t.TempDir(), filepath.Join(t.TempDir(), "missing")} {
		var c Config
		c.PVE.Etc = etc
		handlers, _, err := c.handlers(func(string) bool { return false }, "", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		for _, request := range []privsep.Request{readMembers, readPagerLogin, readPagerPassword, readOperations} {
			if _, ok := handlers[request]; !ok {
				t.Errorf("with %s, request %d would end the exporter", etc, request)
			}
		}
	}
}

func TestARemoteExporterDoesNotReadTheDisksOfItsMachine(t *testing.T) {
	programs := t.TempDir()
	if err := os.WriteFile(filepath.Join(programs, "smartctl"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", programs)

	for _, urls := range [][]string{nil, {"https://pve1:8006"}} {
		var c Config
		c.PVE.URLs = urls
		handlers, _, err := c.handlers(func(collector string) bool { return collector == "disk" }, "", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if _, reads := handlers[readDisks]; reads != (urls == nil) {
			t.Errorf("with the URLs %q, it reads its own disks: %t", urls, reads)
		}
	}
}
