package exporter

import (
	"log/slog"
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
		for _, request := range []privsep.Request{readMembers, readPagerLogin, readOperations} {
			if _, ok := handlers[request]; !ok {
				t.Errorf("with %s, request %d would end the exporter", etc, request)
			}
		}
	}
}
