package provisionproof

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

func TestASecondApplyOfTheSameUserEndsLikeAnyLockedRun(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	failsPreflight(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		first, err := engine.OpenRunDir(s.StateDir, "small", w.Now(), nil)
		must(t, err)
		defer first.Close()
		return s.Apply(ctx, nil)
	}, "another quorate command of this user")
}

func TestApplyChangesNothingOfWhichItCannotSaveACopy(t *testing.T) {
	const why = "cannot save the record of the run on this machine"
	t.Run("the plan", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
		refused(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
			s.Confirm = func(string) (bool, error) { return true, os.RemoveAll(s.StateDir) }
			return s.Apply(ctx, nil)
		}, why, "nothing was changed")
	})

	for _, step := range []string{"hosts", "network"} {
		t.Run(step, func(t *testing.T) {
			w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
			stateDir := ""
			o := start(t.Context(), t, w, func(ctx context.Context, s *provision.Session) (int, error) {
				stateDir = s.StateDir
				s.Options.Target = []string{step}
				return s.Apply(ctx, nil)
			}, func(string, bool) error {
				if plans, _ := filepath.Glob(stateDir + "/*/*/plan.json"); len(plans) > 0 {
					return os.RemoveAll(stateDir)
				}
				return nil
			})
			if o.code == operation.ExitOK || !strings.Contains(o.said, why) || len(w.Writes()) > 0 {
				t.Errorf("exit code %d after the writes %q\n%s", o.code, w.Writes(), o.said)
			}
		})
	}
}

func TestCertificatesThatCannotBeSavedAreNoFaultOfANode(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 1, oneOSD, ""), pvesim.V93)
	dir := filepath.Join(t.TempDir(), "state")
	var err error
	w.Certificates, err = nodes.OpenCertificates(filepath.Join(dir, "certificates.pem"))
	must(t, err)
	must(t, os.WriteFile(dir, nil, 0o600)) // a file in place of the directory
	var log strings.Builder
	w.Log = slog.New(slog.NewTextHandler(&log, nil))

	fleet, err := w.Fleet()
	must(t, err)
	must(t, fleet.API("pve1").Do(t.Context(), "GET", "/cluster/status", nil, new([]struct{})))
	must(t, fleet.Close())
	if !strings.Contains(log.String(), "cannot save the certificates on this machine") {
		t.Errorf("the log is %q", log.String())
	}
}
