package check

import (
	"strings"
	"testing"
)

func TestOnlyAnExporterHasFlags(t *testing.T) {
	for line, want := range map[string]string{
		"/usr/bin/quorate serve @flags --half=web":           "@flags",
		"/sbin/docker-init -- /usr/bin/quorate serve @flags": "@flags",
		"/sbin/docker-init -- sleep infinity":                "",
		"/lib/systemd/systemd --system --deserialize=31":     "",
		"": "",
	} {
		if got := strings.Join(serveFlags(strings.Split(line, " ")), " "); got != want {
			t.Errorf("%q has the flags %q, want %q", line, got, want)
		}
	}
}
