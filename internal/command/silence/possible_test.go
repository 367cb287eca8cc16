package silence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// startPrometheus runs the core and a rule of the user. Both of its clusters have been down for three days.
func startPrometheus(t *testing.T) prom.Client {
	t.Helper()
	testkit.Slow(t)
	var series strings.Builder
	for _, name := range []string{
		`pve_guest_info{job="quorate@hq",cluster="hq",id="qemu/100",name="mail",node="pve1",tags="prod;web"}`,
		`pve_guest_info{job="quorate@lab",cluster="lab",id="lxc/200",name="mail",node="lab1"}`,
		`pve_node_info{cluster="hq",id="node/pve2",node="pve2"}`,
		`pve_storage_info{cluster="hq",storage="backups"}`,
		`quorate_zfs_pool_state{cluster="hq",pool="tank"}`,
	} {
		fmt.Fprintf(&series, "%s 1 %d\n", name, time.Now().Add(-72*time.Hour).Unix())
	}
	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	for name, text := range map[string]string{
		"series":         series.String() + "# EOF\n",
		"core.yaml":      string(core),
		"own.yaml":       "groups: [{name: own, interval: 1s, rules: [{alert: Own, expr: own_fault}, {alert: OwnFiring, expr: own_fault or vector(1)}]}]",
		"prometheus.yml": "{rule_files: [core.yaml, own.yaml], global: {external_labels: {site: north}}}",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("promtool", "tsdb", "create-blocks-from", "openmetrics", dir+"/series", dir+"/data").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	address := testkit.Address(t)
	cmd := exec.CommandContext(t.Context(), "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+address)
	cmd.Dir = dir
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it

	p := prom.Direct(address, "").WithBundleNames()
	testkit.Poll{Every: 100 * time.Millisecond, Limit: time.Minute}.Eventually(t, func() error {
		rules, err := p.AlertRules(t.Context())
		if !slices.ContainsFunc(rules, func(r v1.AlertingRule) bool { return r.Name == "OwnFiring" && len(r.Alerts) > 0 }) {
			return errors.Join(err, errors.New("OwnFiring does not fire"))
		}
		return nil
	})
	return p
}

// selectionOf reads words such as node:pve1 and storage=backups.
func selectionOf(t *testing.T, text string) Selection {
	t.Helper()
	s := Selection{Labels: map[string]string{}}
	for word := range strings.FieldsSeq(text) {
		switch flag, value, _ := strings.Cut(word, ":"); flag {
		case "alert":
			s.Alert = value
		case "node":
			s.Node = value
		case "guest":
			s.Guest, _ = pve.ParseGuestSelector(value)
		default:
			name, value, _ := strings.Cut(word, "=")
			s.Labels[name] = value
		}
	}
	return s
}

func TestOnlyASilenceThatCanMatchNothingIsRefused(t *testing.T) {
	p := startPrometheus(t)
	for _, text := range []string{
		"node:pve2", "guest:100", "guest:mail", "alert:NodeDown node:pve1", "alert:BackupFailed guest:100", "alert:ClusterUnreachable",
		"storage=backups", "severity=warning", "pool=tank", "tags=prod;web", "alert:CephOSDDown node:pve1", "alert:HAMigrationFailed guest:100",
		"alert:QuorateMonitoringBroken", "node:pve1 guest:100", "alert:NodeDown site=north",
	} {
		if got, err := selectionOf(t, text).ResolveIn(t.Context(), p, "hq"); err != nil || got.Labels["cluster"] != "hq" {
			t.Errorf("%s gives %+v (%v)", text, got, err)
		}
	}

	// Only a fault brings these values.
	for _, text := range []string{"alert:CephHealthWarning name=OSD_FLAGS", "alert:GuestStuck reason=hung", "serial=S1", "alert:Own", "alert:Own team=web"} {
		if got, err := selectionOf(t, text).ResolveIn(t.Context(), p, "hq"); !errors.Is(err, ErrUnchecked) || got.Labels["cluster"] != "hq" {
			t.Errorf("%s gives %+v (%v), want a note", text, got, err)
		}
	}
	for _, text := range []string{"alert:QuorateNoTargets", "alert:OwnFiring"} {
		if got, err := selectionOf(t, text).ResolveIn(t.Context(), p, "hq"); err != nil || len(got.Labels) > 0 {
			t.Errorf("%s gives %+v (%v), but the alert has no cluster", text, got, err)
		}
	}

	for text, want := range map[string]string{
		"alert:GuestNotBackedUp guest:100":  "no alert GuestNotBackedUp has a guest",
		"alert:GuestDown node:pve1":         "no alert GuestDown has a node",
		"alert:CephPoolFull pool=tank":      "no alert CephPoolFull has the label pool=tank",
		"pool=shop":                         "a pool of guests has the label resource_pool",
		"tags=web":                          "prod;web",
		"site=south":                        "no alert has the label site=south",
		"node:pve22":                        `the cluster hq has no node "pve22": use one of pve1, pve2`,
		"node:lab1":                         `the cluster hq has no node "lab1"`,
		"node=pve22":                        `the cluster hq has no node "pve22"`,
		"guest:200":                         "the cluster hq has no guest 200",
		"guest:mial":                        "has no guest mial",
		"alert:NodeDwon":                    `unknown alert "NodeDwon": did you mean NodeDown?`,
		"cluster=pve node:pve1":             `there is no cluster "pve" in Prometheus: use one of hq, lab`,
		"storage=backup":                    "did you mean backups?",
		"storag=backups":                    "no alert has the label storag=backups",
		"severity=warn":                     "no alert has the label severity=warn",
		"alert:NodeDown guest:100":          "no alert NodeDown has a guest",
		"alert:ClusterQuorumLost node:pve1": "no alert ClusterQuorumLost has a node",
		"alert:NodeDown severity=warning":   "no alert NodeDown has the label severity=warning",
	} {
		_, err := selectionOf(t, text).ResolveIn(t.Context(), p, "hq")
		if err == nil || errors.Is(err, ErrUnchecked) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", text, err, want)
		}
	}

	if got, err := selectionOf(t, "guest:mail").ResolveIn(t.Context(), p, "lab"); got.Guest != 200 || err != nil {
		t.Errorf("mail of the other cluster is %d (%v)", got.Guest, err)
	}
}

func TestASilenceNeedsNoPrometheus(t *testing.T) {
	for _, address := range []string{"", testkit.Address(t)} {
		got, err := selectionOf(t, "node:pve2").ResolveIn(t.Context(), prom.Direct(address, ""), "hq")
		if !errors.Is(err, ErrUnchecked) || got.Node != "pve2" || got.Labels["cluster"] != "hq" || !got.Absence {
			t.Errorf("with %q: %+v (%v)", address, got, err)
		}
	}
}
