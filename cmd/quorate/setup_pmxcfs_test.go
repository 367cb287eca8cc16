package main

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// restartAtEachRead calls run once for each read of a file, and restarts pmxcfs during that read.
func (c pagedCluster) restartAtEachRead(t *testing.T, file string, run func(nth int)) {
	t.Helper()
	for nth := 1; !t.Failed(); nth++ {
		before := len(c.Fake.Calls())
		remove := c.Fake.Inject(pvesim.Rule{Command: "cat " + file, Nth: nth, Unmounted: true})
		run(nth)
		remove()
		met := false
		for _, call := range c.Fake.Calls()[before:] {
			met = met || (call.Path == "cat "+file && call.Status != 0)
		}
		if !met && nth == 1 {
			t.Errorf("%s was not read", file)
		}
		if !met {
			return
		}
	}
}

func TestARestartOfPmxcfsLosesNoSetting(t *testing.T) {
	testkit.ReleaseOnly(t)
	c := newPagedCluster(t)
	c.run(t, 0, "setup", "--secure")
	c.sh(t, 1, "tee "+alertconfig.Path, "alerts: {StorageNearFull: {threshold: 95}}\n")
	c.run(t, 0, "pager", "install", "--retention=1y")

	for _, file := range []string{install.SettingsFile, alertconfig.Path} {
		t.Run("the pager, with "+file, func(t *testing.T) {
			settings := c.Fake.EtcPVE(1)[strings.TrimPrefix(install.SettingsFile, "/etc/pve/")]
			c.restartAtEachRead(t, file, func(nth int) {
				// A new address gives the step something to do. It may fail, but must not lose anything.
				command("pager", "install", "--notify="+strings.Repeat("a", nth)+"@example.com", "-y", "-f", c.file)
				if got := c.Fake.EtcPVE(1)[strings.TrimPrefix(install.SettingsFile, "/etc/pve/")]; got != settings {
					t.Errorf("read %d: the settings are %q, want %q", nth, got, settings)
				}
				c.expectFile(t, 1, install.PrometheusUnitFile, "retention.time=1y")
				c.expectFile(t, 1, pager.Dir+"/rules/backups.yaml", "quorate:storage_used:ratio > 0.95")
			})
		})
	}

	t.Run("the password of the exporters", func(t *testing.T) {
		name := strings.TrimPrefix(secure.PasswordFile, "/etc/pve/")
		password := c.Fake.EtcPVE(1)[name]
		c.restartAtEachRead(t, secure.PasswordFile, func(nth int) {
			command("setup", "--rotate-token", "-y", "-f", c.file)
			if password == "" || c.Fake.EtcPVE(1)[name] != password {
				t.Errorf("read %d: the password is not kept", nth)
			}
		})
	})
}
