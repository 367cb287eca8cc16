package provisionproof

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

func TestNewFieldsChangeNeitherImportNorPlan(t *testing.T) {
	testkit.Slow(t)
	c, err := Homelab("../../..", pvesim.V93)
	must(t, err)
	w, err := NewWorld(c, pvesim.V93)
	must(t, err)
	t.Cleanup(w.Fake.Close)
	apply(t, w)

	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	imported := func() string {
		seen := nodes.TakeInventory(t.Context(), nodes.Targets(c.NodeNames(), fleet), nodes.Want{VMs: nodes.AllVMs})
		text, err := spec.Marshal(spec.FromInventory(seen))
		must(t, err)

		// The last comment names each setting of a VM or a storage that the file lacks, also an unknown one.
		namesNewField := func(line string) bool { return strings.HasPrefix(line, "# ") && strings.Contains(line, " new-") }
		lines := slices.Sorted(strings.Lines(string(text))) // the API lists storages in a random order
		return strings.Join(slices.DeleteFunc(lines, namesNewField), "")
	}

	before := imported()
	w.Fake.SendNewFields()
	if after := imported(); after != before {
		t.Errorf("the import has changed from\n%s\nto\n%s", before, after)
	}

	plan, err := w.Plan(t.Context())
	must(t, err)
	if plan.Blocked() != nil || plan.Writes() != 0 {
		t.Errorf("the plan has %d changes, and is blocked by %v", plan.Writes(), plan.Blocked())
	}
}

// scrapeOf returns the series that an exporter makes of the API and of /etc/pve, and whether each has the value 1.
func scrapeOf(t *testing.T, w *World, api *pve.Client) map[string]bool {
	t.Helper()
	dir := t.TempDir()
	must(t, w.Fake.WriteEtcPVE(1, dir))
	files := os.DirFS(dir)

	ha, err := pve.HAFromFiles(files, w.Now)(t.Context())
	must(t, err)
	config, err := new(pve.FailoverFiles).Read(files)
	must(t, err)
	offers := pve.ReadOffers(t.Context(), api, config.Questions(w.Spec.NodeNames()))
	must(t, offers.Unread)

	facts := collector.NewCachedAnswers(api, nil)
	facts.Refresh(t.Context(), time.Now)
	sources := collector.Sources{
		PVE: &collector.PVESource{API: api, Facts: facts},
		HA:  func(context.Context) (hawatch.View, error) { return hawatch.View{HA: ha}, nil },
		Failover: func(context.Context) (*pve.Failover, error) {
			return &pve.Failover{FailoverConfig: config, Offers: offers}, nil
		},
	}
	options := collector.Options{Clusters: collector.ScopeAll, Timeout: time.Minute, Now: w.Now, Log: slog.New(slog.DiscardHandler)}
	e, err := collector.NewExporter([]collector.Spec{collector.PVESpec(), collector.HASpec(), collector.ForecastSpec()}, sources, options)
	must(t, err)
	families, err := e.Scrape(t.Context(), collector.Filter{}).Gather()
	must(t, err)

	series := map[string]bool{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			name := f.GetName()
			for _, l := range m.GetLabel() {
				name += " " + l.GetName() + "=" + l.GetValue()
			}
			series[name] = m.GetGauge().GetValue() == 1
		}
	}
	return series
}

func TestNewFieldsChangeNoScrape(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 4, 4, "  corosync: {qdevice: 10.0.10.5}\n")
	w.Fake.SetMaintenance(4, true)
	w.Fake.Advance(time.Minute)

	token, err := w.Fake.AddToken("root@pam", "exporter", false)
	must(t, err)
	id, secret, _ := strings.Cut(token, "=")
	api, err := pve.New(pve.Config{
		Endpoints: []string{"https://" + w.Fake.Node(1).Addr()},
		TLS:       pve.TLSConfig{Insecure: true},
		Auth:      pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)},
	})
	must(t, err)
	defer api.Close()

	before := scrapeOf(t, w, api)
	if !before["pve_up id=qemu/100"] || !before["pve_qdevice_up id=cluster/"+w.Spec.Metadata.Name] {
		t.Fatalf("the scrape lacks a running guest or the quorum device: %v", before)
	}

	w.Fake.SendNewFields()
	after := scrapeOf(t, w, api)
	for name, value := range before {
		if now, exists := after[name]; !exists || now != value {
			t.Errorf("%s has changed, or is missing", name)
		}
	}
	if len(after) > len(before) {
		t.Errorf("there are new series: %v", after)
	}

	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	manager, err := maintenance.ReadHAManager(t.Context(), &operation.Cluster{Nodes: fleet}, "pve1")
	if err != nil || !manager.Requested("pve4") {
		t.Errorf("the request for the maintenance is lost: %v", err)
	}
}
