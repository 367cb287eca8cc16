package provisionproof

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

// peerKey returns the key that the Alertmanagers of three nodes share, or "" if none of them uses TLS.
func peerKey(t *testing.T, w *World) string {
	t.Helper()
	first, _, _ := w.Fake.FileOf(1, install.PeerKeyFile)
	for node := 1; node <= 3; node++ {
		key, _, _ := w.Fake.FileOf(node, install.PeerKeyFile)
		unit, _, _ := w.Fake.FileOf(node, pager.AlertmanagerUnitFile)
		if _, usesTLS := install.InstalledPeering(unit); key != first || usesTLS != (key != "") {
			t.Fatalf("pve%d has the key of pve1: %t; it uses TLS: %t", node, key == first, usesTLS)
		}
	}
	return first
}

func TestTheAlertmanagersFollowTheExportersTogether(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	setup := monitoringWith(steps.Flags{})
	expect(t, w, monitoringWith(steps.Flags{Secure: new(true)}), operation.ExitOK)
	key := peerKey(t, w)
	if key == "" {
		t.Fatal("with --secure, the Alertmanagers use no TLS")
	}

	// The pagers of an earlier release, on a secure cluster.
	for node := 1; node <= 3; node++ {
		unit := output(t, w, node, "cat "+pager.AlertmanagerUnitFile)
		w.Fake.SetFile(node, pager.AlertmanagerUnitFile, strings.Replace(unit, " --cluster.tls-config=${CREDENTIALS_DIRECTORY}/peers.yml", "", 1))
		output(t, w, node, "rm -f "+install.PeerKeyFile)
	}
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Nodes = []string{"pve1"}
		return setup(ctx, s)
	}, operation.ExitOK, "this run leaves out the pager on pve3")
	if peerKey(t, w) != "" {
		t.Error("a run for one node has turned on TLS")
	}
	expect(t, w, setup, operation.ExitOK, "and restart quorate-alertmanager")
	expect(t, w, monitoringWith(steps.Flags{RotateCA: true}), operation.ExitOK)
	expect(t, w, monitoringWith(steps.Flags{DropOldCA: true}), operation.ExitOK)
	expect(t, w, setup, operation.ExitOK, "Nothing to change")
	if peerKey(t, w) != key {
		t.Error("the key has changed")
	}

	// Wherever a change of all pagers at once is killed, two of them run.
	start(t.Context(), t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Parallel = 3
		return monitoringWith(steps.Flags{Secure: new(false)})(ctx, s)
	}, func(what string, _ bool) error {
		stopped := 0
		for node := 1; node <= 3; node++ {
			isStopped := func(unit string) bool {
				_, runs := w.Fake.Runs(node, strings.TrimSuffix(unit, ".service"))
				return !runs
			}
			if slices.ContainsFunc(install.Units(), isStopped) {
				stopped++
			}
		}
		if stopped > 1 {
			t.Errorf("before %s, %d pagers are stopped", what, stopped)
		}
		return nil
	}).must(t, operation.ExitOK)
	if peerKey(t, w) != "" {
		t.Error("after --no-secure, the Alertmanagers use TLS")
	}
}

func TestPagersWithTheUsersCertificateHaveTheirKeyAndALogin(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	setup := monitoringWith(steps.Flags{Secure: new(false)})
	expect(t, w, setup, operation.ExitOK)
	for node := 1; node <= 3; node++ {
		w.Fake.SetFile(node, packaging.FlagsFile, "ARGS=--web.config.file=/etc/quorate/web.yml\n")
		w.Fake.SetFile(node, "/etc/quorate/web.yml", "tls_server_config: {cert_file: a.pem, key_file: a.key}\n")
	}

	expect(t, w, setup, operation.ExitOK, "and restart quorate-alertmanager")
	if peerKey(t, w) == "" {
		t.Error("the Alertmanagers use no TLS")
	}
	if password, mode, _ := w.Fake.FileOf(1, pager.PasswordFile); password == "" || mode != "0600" {
		t.Errorf("the password has %d characters, and the mode %s", len(password), mode)
	}
	expect(t, w, setup, operation.ExitOK, "Nothing to change")
}
