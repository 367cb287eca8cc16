package exporter

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheUnitOfATokenListensOnAllAddressesUnlessItsFlagsHaveOne(t *testing.T) {
	unit, err := os.ReadFile("../../examples/systemd/quorate@.service")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`(?m)^StateDirectory=(\S+)$`).FindSubmatch(unit)
	if found == nil {
		t.Fatal("the unit has no StateDirectory")
	}
	ofUnit := "/var/lib/" + strings.ReplaceAll(string(found[1]), "%i", "pve")

	for _, tt := range []struct{ stateDir, flag, want string }{
		{ofUnit, "", ":9921"},
		{ofUnit, "localhost:9931", "localhost:9931"},
		{"/var/lib/my-exporter", "", "127.0.0.1:9921"},
		{"", "", "127.0.0.1:9921"},
	} {
		t.Setenv(StateVariable, tt.stateDir)
		if got := plainProgram("", tt.flag, "pve1").ListenAddresses(); !slices.Equal(got, []string{tt.want}) {
			t.Errorf("with the state in %q and the address %q, it listens on %q, want %q", tt.stateDir, tt.flag, got, tt.want)
		}
	}
}
