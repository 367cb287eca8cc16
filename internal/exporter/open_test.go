package exporter

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/packaging"
)

func TestAnExporterIsReportedAsOpenUntilItsUserChooses(t *testing.T) {
	for name, tt := range map[string]struct {
		addresses, webConfig, dropIn, stateDir string
		isNode, want                           bool
	}{
		"an upgrade of only the package":  {isNode: true, addresses: ":9921", dropIn: packaging.ClusterArguments(), want: true},
		"a container on a node":           {isNode: true, addresses: ":9921", want: true},
		"one of two addresses":            {isNode: true, addresses: "[::1]:9921 192.0.2.1:9921", want: true},
		"a package that was never set up": {isNode: true, addresses: "127.0.0.1:9921"},
		"a container on localhost":        {isNode: true, addresses: "localhost:9921"},
		"a web configuration":             {isNode: true, addresses: ":9921", webConfig: "web.yml"},
		"after --no-secure":               {isNode: true, addresses: ":9921", dropIn: string(stored.Read(t, "24f8d7a6/cluster.conf"))},

		"the unit of a token without an address": {stateDir: "/var/lib/quorate@pve", want: true},
		"the unit of a token with an address":    {stateDir: "/var/lib/quorate@pve", addresses: ":9921"},
		"a token in a terminal":                  {},
	} {
		dropIn := filepath.Join(t.TempDir(), "cluster.conf")
		if tt.dropIn != "" {
			if err := os.WriteFile(dropIn, []byte(tt.dropIn), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		t.Setenv(StateVariable, tt.stateDir)
		p := plainProgram("", tt.addresses, "pve1")
		p.Web.WebConfigFile = &tt.webConfig
		p.useDefaultAddress(slog.New(slog.DiscardHandler))

		if got := p.isOpenUnasked(tt.isNode, dropIn); got != tt.want {
			t.Errorf("%s: open is %t, want %t", name, got, tt.want)
		}
	}
}
