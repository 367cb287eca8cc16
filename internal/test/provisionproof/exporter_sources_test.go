package provisionproof

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/steps"
)

func runAsRoot(t *testing.T, w *World, node int, command, stdin string) {
	t.Helper()
	if code, _, stderr := w.Fake.RunCommand(node, command, stdin); code != 0 {
		t.Fatalf("%s: %s", command, stderr)
	}
}

// sourcesAre verifies the cluster, and compares the check of the exporters' sources.
func sourcesAre(t *testing.T, w *World, result ui.Result, found string) {
	t.Helper()
	checks := report(t, w).Checks
	if c := checks[slices.IndexFunc(checks, func(c ui.Check) bool { return c.Name == "exporter-sources" })]; c.Result != result || !strings.HasPrefix(c.Found, found) {
		t.Errorf("the check is %+v, want %s: %s", c, result, found)
	}
}

func TestVerifyReadsEachSourceOfEachExporter(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter), pvesim.V93)
	w.Spec.Spec.Monitoring.Exporter.Port = 9930
	apply(t, w)

	for _, secured := range []bool{false, true} {
		expect(t, w, monitoringWith(steps.Flags{Secure: &secured}), operation.ExitOK)
		sourcesAre(t, w, ui.OK, "all")

		runAsRoot(t, w, 1, "tee "+installedToken, "quorate@pve!exporter=outdated\n")
		runAsRoot(t, w, 2, "rm -f "+usualKeyring, "")
		runAsRoot(t, w, 3, "rm -f "+installedToken, "")
		runAsRoot(t, w, 3, "systemctl restart quorate", "")
		sourcesAre(t, w, ui.Failed, "not read: pve on pve1, ceph on pve2, pve on pve3;")
	}
	apply(t, w)

	t.Run("an exporter that does not answer is unknown", func(t *testing.T) {
		w.Fake.ServeLocal(2, func(string) (string, error) { return "", errors.New("connection refused") })
		sourcesAre(t, w, ui.Unknown, "scrape the exporter of pve2")
	})

	t.Run("an exporter gets time to connect", func(t *testing.T) {
		const start = "# TYPE quorate_source_up gauge\n" + `quorate_source_up{source="pve"} 1` + "\n" + `quorate_source_up{source="ceph"} `
		scrapes := 0
		w.Fake.ServeLocal(2, func(string) (string, error) {
			if scrapes++; scrapes < 3 {
				return start + "0\n", nil
			}
			return start + "1\n", nil
		})
		sourcesAre(t, w, ui.OK, "all")
	})
}
