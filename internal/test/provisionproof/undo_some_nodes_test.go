package provisionproof

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

func TestUndoOnOneNodeKeepsWhatTheOthersNeed(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	w.Spec.Spec.Monitoring = provision.Exporters("token", true)
	apply(t, w)
	w.Fake.SetFile(1, install.SettingsFile, "{}\n")
	leftovers := []string{"/var/lib/quorate-exporter/boot", "/var/cache/quorate/upload/quorate.deb", "/usr/local/bin/quorate.new"}
	for _, file := range leftovers {
		w.Fake.SetFile(1, file, "x")
	}
	undoOnPve1 := func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Nodes = []string{"pve1"}
		return undoSetup(ctx, s)
	}

	expect(t, w, undoOnPve1, operation.ExitOK, "pve1: remove the exporter")
	for _, file := range leftovers {
		if _, _, exists := w.Fake.FileOf(1, file); exists {
			t.Errorf("%s is left", file)
		}
	}
	for _, command := range []string{
		"ceph auth get client.quorate",
		"pvesh get /access/users/quorate@pve",
		"cat " + install.SettingsFile,
	} {
		if exit, _, errs := w.Fake.RunCommand(2, command, ""); exit != 0 {
			t.Errorf("%s: %s", command, errs)
		}
	}
}
