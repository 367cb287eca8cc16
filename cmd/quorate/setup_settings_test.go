package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

const exporterFlags = "/etc/systemd/system/quorate.service.d/cluster.conf"

// sh runs a command of the simulator on a node.
func (c pagedCluster) sh(t *testing.T, node int, command, stdin string) string {
	t.Helper()
	exit, out, errs := c.Fake.RunCommand(node, command, stdin)
	if exit != 0 {
		t.Fatalf("%s: %s", command, errs)
	}
	return out
}

func (c pagedCluster) expectNoChange(t *testing.T) {
	t.Helper()
	if out := c.run(t, 0, "setup"); !strings.Contains(out, "0 changes") {
		t.Errorf("a further setup prints\n%s", out)
	}
}

func (c pagedCluster) expectRefusal(t *testing.T, reason string, args ...string) {
	t.Helper()
	if code, out, errs := command(append(args, "-y", "-f", c.file)...); code == 0 || !strings.Contains(out+errs, reason) {
		t.Errorf("%v exits with %d, and does not say %q\n%s%s", args, code, reason, out, errs)
	}
}

func (c pagedCluster) expectGone(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if exit, _, _ := c.Fake.RunCommand(1, "cat "+path, ""); exit == 0 {
			t.Errorf("%s is still there", path)
		}
	}
}

func TestSetupKeepsWhatTheClusterHasChosen(t *testing.T) {
	testkit.ReleaseOnly(t)
	c := newPagedCluster(t)

	t.Run("a run for one node adds no pager that the others do not know", func(t *testing.T) {
		c.run(t, 0, "setup", "--nodes=pve2")
		if _, runs := c.Fake.Runs(2, "quorate-relay"); runs {
			t.Error("pve2 has got a pager")
		}
	})

	t.Run("on another machine, with the token of the nodes", func(t *testing.T) {
		const tokenFile = "/etc/quorate/pve-token"
		first := c.sh(t, 1, "cat "+tokenFile, "")
		c.sh(t, 2, "rm -f "+tokenFile, "")
		elsewhere := "--state-dir=" + t.TempDir()
		if out := c.run(t, 0, "setup", elsewhere); !strings.Contains(out, "the status page and the metrics are open") {
			t.Errorf("setup prints\n%s", out)
		}
		c.expectFile(t, 2, tokenFile, first)

		// The first machine then has a secret that no longer works.
		c.run(t, 0, "setup", elsewhere, "--rotate-token")
		second := c.sh(t, 1, "cat "+tokenFile, "")
		c.expectNoChange(t)
		if first == second || c.sh(t, 3, "cat "+tokenFile, "") != second {
			t.Error("the nodes do not have the new token")
		}
	})

	t.Run("without the secret of the token, nothing is changed", func(t *testing.T) {
		const unitFile = "/etc/systemd/system/quorate.service"
		for node := 1; node <= 3; node++ {
			c.sh(t, node, "rm -f /etc/quorate/pve-token", "")
		}
		c.sh(t, 1, "rm -f "+unitFile, "")
		c.expectRefusal(t, "--rotate-token", "setup", "--state-dir="+t.TempDir())
		c.expectGone(t, unitFile)
		c.run(t, 0, "setup", "--rotate-token")
	})

	t.Run("TLS and the login", func(t *testing.T) {
		out := c.run(t, 0, "setup", "--secure")
		password := strings.TrimSpace(c.sh(t, 1, "cat "+secure.PasswordFile, ""))
		login := c.sh(t, 3, "cat "+secure.LoginFile, "")
		if strings.Contains(out, password) || strings.Contains(out, login) || !strings.Contains(out, secure.PasswordFile) || strings.Contains(out, "are open") {
			t.Errorf("setup prints\n%s", out)
		}
		for node := 1; node <= 3; node++ {
			c.expectFile(t, node, exporterFlags, secure.Flag)
			c.expectFile(t, node, pager.Dir+"/exporters", login)
			c.expectFile(t, node, pager.Dir+"/prometheus.yml", "server_name: "+secure.ServerName)
			c.expectFile(t, node, install.TargetsFile, `"__scheme__": "https"`)
		}
		c.expectNoChange(t)

		c.expectRefusal(t, "use --rotate-ca first", "setup", "--rotate-ca", "--drop-old-ca")
		c.expectRefusal(t, "change all nodes", "setup", "--rotate-ca", "--nodes=pve1")
		if out := c.run(t, 0, "setup", "--rotate-ca"); !strings.Contains(out, "Then run `quorate setup --drop-old-ca") || strings.Contains(out, "PRIVATE KEY") {
			t.Errorf("--rotate-ca prints\n%s", out)
		}
		if out := c.run(t, 0, "setup", "--drop-old-ca"); !strings.Contains(out, "remove the old Quorate CA from your browsers") || !strings.Contains(out, "1 change made") {
			t.Errorf("--drop-old-ca prints\n%s", out)
		}

		// A new password does not touch the pagers, and lost secrets do not open the exporters.
		c.sh(t, 1, "tee "+secure.PasswordFile, "my own long password\n")
		if out := c.run(t, 0, "setup"); !strings.Contains(out, "write the certificate and the login") || strings.Contains(out, "files of the pager") {
			t.Errorf("after a new password, setup prints\n%s", out)
		}
		c.sh(t, 1, "rm -f "+secure.SecretsFile, "")
		c.expectRefusal(t, "run `quorate setup`, which makes new secrets", "pager", "install")
		c.expectRefusal(t, "run `quorate setup` without --nodes", "setup", "--nodes=pve1")
		c.expectFile(t, 1, pager.Dir+"/exporters", login)
		c.run(t, 0, "setup")
		c.expectFile(t, 2, exporterFlags, secure.Flag)
		c.expectFile(t, 1, pager.Dir+"/exporters", c.sh(t, 2, "cat "+secure.LoginFile, ""))

		c.run(t, 0, "setup", "--no-secure")
		c.expectFile(t, 1, exporterFlags, `"CLUSTER_ARGS="`)
		c.expectGone(t, secure.WebConfig, secure.SecretsFile, secure.PasswordFile, pager.Dir+"/exporters")
		c.expectNoChange(t)
	})

	t.Run("limits and a remote store", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "store")
		if err := os.WriteFile(file, []byte("https://me:secret99@store.example/api/v1/write\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		out := c.run(t, 0, "pager", "install", "--retention=7d", "--memory-limit=2G", "--remote-write="+file)
		if strings.Contains(out, "secret99") || !strings.Contains(out, "too short for the alerts DiskWearOut, TemperatureUnusual") {
			t.Errorf("pager install prints\n%s", out)
		}
		c.expectNoChange(t)
		c.expectFile(t, 2, install.PrometheusUnitFile, "MemoryMax=2048M")
		c.expectFile(t, 2, pager.Dir+"/prometheus.yml", "url: https://store.example/api/v1/write")
		c.run(t, 0, "pager", "install", "--remote-write=none")
		c.expectGone(t, pager.Dir+"/remote-write")
		c.expectFile(t, 2, install.PrometheusUnitFile, "retention.time=1w")
	})

	t.Run("changes of the alerts", func(t *testing.T) {
		const rule = "alerts: {StorageNearFull: {threshold: 95}}\ngroups: [{name: own, rules: [{record: mine, expr: 'sum(up%s'}]}]\n"
		c.sh(t, 1, "tee "+alertconfig.Path, strings.Replace(rule, "%s", ")", 1))
		if out := c.run(t, 0, "pager", "install"); !strings.Contains(out, "changes StorageNearFull; adds rules") {
			t.Errorf("pager install prints\n%s", out)
		}
		c.expectNoChange(t)
		c.sh(t, 1, "tee "+alertconfig.Path, strings.Replace(rule, "%s", "", 1))
		c.expectRefusal(t, "correct the rule in "+alertconfig.Path, "setup", "--secure")
		c.sh(t, 1, "tee "+alertconfig.Path, "alerts: {Unknown: {for: 1m}}\n")
		c.expectRefusal(t, "line 1: unknown alert", "setup", "--secure")
		c.expectGone(t, secure.WebConfig) // the pagers could not read the exporters
		if _, runs := c.Fake.Runs(1, "quorate-prometheus"); !runs {
			t.Error("a wrong rule has stopped the pager")
		}
		c.expectFile(t, 1, install.OwnRulesFile, "sum(up)")
		c.expectFile(t, 3, pager.Dir+"/rules/backups.yaml", "quorate:storage_used:ratio > 0.95")
	})

	c.run(t, 0, "setup", "--undo")
	c.expectGone(t, install.SettingsFile, install.TargetsUnitFile)
	c.sh(t, 1, "cat "+alertconfig.Path, "") // it is the user's
}

func TestSetupTakesTheURLOfPrometheus(t *testing.T) {
	testkit.Slow(t)
	const url = "http://127.0.0.1:9090"
	c := newPagedCluster(t)
	c.expectRefusal(t, "the URL has a login", "setup", "--prometheus=http://me:secret@127.0.0.1:9090")
	c.expectRefusal(t, "use it without --nodes", "setup", "--prometheus", url, "--nodes=pve1")

	c.run(t, 0, "setup", "--prometheus", url)
	c.expectNoChange(t)
	if flags := c.sh(t, 3, "cat "+exporterFlags, ""); !strings.Contains(flags, "--web.prometheus-url="+url) {
		t.Errorf("the flags of pve3 are\n%s", flags)
	}

	c.run(t, 0, "setup", "--prometheus=none")
	c.expectFile(t, 1, exporterFlags, `"CLUSTER_ARGS="`)
}
