package acceptance

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWithOnlyATokenEachFamilyOfPrometheusPVEExporterIsThere(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	recorded, err := os.ReadFile(filepath.Join(testkit.Recordings(t, "proxmox/peer-output/healthy"), "default.prom"))
	if err != nil {
		t.Fatal(err)
	}

	s := newTokenSite(t, pvesim.Options{Nodes: 3}, 6)
	if err := s.AddVM(pvesim.Guest{VMID: 200, Node: 3, Lock: "backup", OnBoot: true}); err != nil {
		t.Fatal(err)
	}
	s.Inject(pvesim.Rule{Path: "/nodes/pve2/subscription", Status: 200, Body: `{"data":{"status":"active","level":"b","nextduedate":"2030-01-01"}}`})
	s.AddReplication(101, 3, 1_700_000_000)
	s.AddTask(3, "vzdump", "", "root@pam", "OK", time.Hour, time.Minute,
		"INFO: Starting Backup of VM 200 (qemu)", "INFO: Finished Backup of VM 200 (00:01:00)")
	s.startExporter(t)

	s.exporter.awaitScrape(t, "/metrics", seriesSums{
		`pve_onboot_status{id="qemu/200",node="pve3",type="qemu"}`: 1,
		`pve_subscription_info{`:                                   3,
		`pve_subscription_status{id="node/pve2",status="active"}`:  1,
		`pve_replication_last_sync_timestamp_seconds{id="101-0"}`:  1_700_000_000,
		`quorate_source_up{source="replication"}`:                  1,

		`pve_replication_info{guest="qemu/101",id="101-0",source="node/pve2",target="node/pve3",type="local"}`: 1,
	})
	polling.Eventually(t, func() error {
		ours, err := s.exporter.families()
		if err != nil {
			return err
		}
		if ours["quorate_guest_backup_timestamp_seconds"] == nil {
			return errors.New("the last backup is missing")
		}
		return compareFamilies(string(recorded), ours)
	})
}

func (x *exporter) families() (map[string]*dto.MetricFamily, error) {
	response, err := (&http.Client{Timeout: patience}).Get(x.url + "/metrics")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	parser := expfmt.NewTextParser(model.UTF8Validation)
	return parser.TextToMetricFamilies(response.Body)
}

// compareFamilies returns an error for each family of a page that ours lacks, or has with another type or other labels.
func compareFamilies(page string, ours map[string]*dto.MetricFamily) error {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	theirs, err := parser.TextToMetricFamilies(strings.NewReader(page))
	errs := []error{err}

	// The parser drops a family without series, which still has its line with the type.
	for _, found := range regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)`).FindAllStringSubmatch(page, -1) {
		name, kind := found[1], found[2]
		switch {
		case ours[name] == nil:
			errs = append(errs, fmt.Errorf("%s is missing", name))
		case !strings.EqualFold(ours[name].GetType().String(), kind):
			errs = append(errs, fmt.Errorf("%s is no %s", name, kind))
		case theirs[name] != nil && !slices.Equal(labelNames(ours[name]), labelNames(theirs[name])):
			errs = append(errs, fmt.Errorf("%s has the labels %v, want %v", name, labelNames(ours[name]), labelNames(theirs[name])))
		}
	}
	return errors.Join(errs...)
}

func labelNames(f *dto.MetricFamily) []string {
	names := map[string]bool{}
	for _, m := range f.Metric {
		for _, l := range m.Label {
			names[l.GetName()] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}
