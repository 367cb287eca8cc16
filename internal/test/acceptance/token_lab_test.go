package acceptance

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestLabTheCoreWithAToken follows the steps by hand on a machine beside a cluster with real corosync and Ceph. The three main alerts must also
// fire in a Prometheus that has the files of the last release.
func TestLabTheCoreWithAToken(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	l := newEmptyMachines(t, 1, 1, 1)
	w := startWorkstation(t, l, 4)
	buildByTheGuide(t, w, manualBlock(t, "guides/build-cluster.md", "Add monitoring"))

	startExporterWithAToken(t, w)
	both := []*workstation{
		startCorePrometheus(t, w, "token", "localhost:9091", "../../..", "docs/reference/token-service.md"),
		startCorePrometheus(t, w, "released", "localhost:9092", checkOut(t, lastCommit), "docs/guides/token-by-hand.md"),
	}
	for _, p := range both {
		p.awaitSeries(t, `count(ceph_osd_up == 1) == 3 and on () quorate_remote_up == 1 unless on () ALERTS`)
	}

	for _, step := range []struct {
		incident, labels string
		fault            []string
	}{
		{incidents.PGsDegraded, `severity="warning"`, []string{"host-down", "3"}},
		{incidents.FailoverFailed, `id="qemu/103", node="pve3"`, []string{incidents.FailoverFailed}},
		{incidents.QuorumLost, `severity="critical"`, []string{"node-down", "2"}},
	} {
		alert := incidents.Named(step.incident).Alert
		for _, p := range both {
			p.wantNoSeries(t, fmt.Sprintf("max_over_time(%s[1h])", ourAlert(alert)))
		}
		if err := l.Inject(t.Context(), step.fault[0], step.fault[1:]...); err != nil {
			t.Fatal(err)
		}

		for _, p := range both {
			p.awaitSeries(t, fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", %s}`, alert, step.labels))
		}
	}

	for _, p := range both {
		p.wantNoSeries(t, `max_over_time(ALERTS{alertname="NodeDown", alertstate="firing", node="pve1"}[1h])`)
	}
}

// startExporterWithAToken starts an exporter on the workstation, with the flags that Quorate prints for the certificates.
// It takes the read-only token that provisioning has made.
func startExporterWithAToken(t *testing.T, w *workstation) {
	flags := []string{"--pve.token-file", filepath.Join(w.l.RootHome(), ".local/state/quorate/home/exporter.token")}
	for node := 1; node <= 3; node++ {
		flags = append(flags, "--pve.url", fmt.Sprintf("https://%s:8006", w.l.Addr(node, 0)))
	}

	const isNoNode = "--pve.etc= --corosync.config=" // in the lab, the workstation has the files of a node
	advice := w.run(t, "! quorate check "+strings.Join(flags, " ")+" -- "+isNoNode)
	flags = append(flags, regexp.MustCompile(`--pve.fingerprint=[0-9A-F:]{95}`).FindAllString(advice, -1)...)

	argv := slices.Concat([]string{program(t), "serve"}, strings.Fields(isNoNode), flags)
	if err := w.l.StartDaemon(t.Context(), lab.Daemon{Node: w.node, Name: "token-exporter", Argv: argv}); err != nil {
		t.Fatal(err)
	}
}
