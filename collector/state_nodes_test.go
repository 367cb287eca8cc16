package collector

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/text/promtext"
)

func TestPoolsAndDisksWithTheSameNameBelongToTheirNodes(t *testing.T) {
	var text strings.Builder
	for _, metric := range []string{
		`quorate_zfs_pool_errors{node="%s",pool="rpool",type="data"}`, `quorate_local_pool_full{node="%s",pool="rpool"}`,
		`quorate_thin_pool_metadata_ratio{node="%s",pool="pve/data"}`,
		`quorate_disk_failing{node="%s",device="sda"}`, `quorate_disk_errors{node="%s",device="sda",type="media"}`,
		`quorate_disk_io_errors{node="%s",device="sda"}`,
	} {
		fmt.Fprintf(&text, "# TYPE %s gauge\n", metric[:strings.Index(metric, "{")])
		fmt.Fprintf(&text, metric+" 1\n"+metric+" 0\n", "pve1", "pve2")
	}
	for _, metric := range []string{`quorate_zfs_pool_state{node="%s",pool="rpool",state="online"}`, `quorate_disk_info{node="%s",device="sda"}`} {
		fmt.Fprintf(&text, metric+" 1\n"+metric+" 1\n", "pve1", "pve2")
	}
	families, err := promtext.Parse(text.String())
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, p := range MetricSet(families).ClusterPools() {
		got = append(got, fmt.Sprint(p.Node, " ", p.Name, " ", p.DataErrors, p.NoSpace, p.ThinMetadata))
	}
	for _, d := range MetricSet(families).ClusterDisks() {
		got = append(got, fmt.Sprint(d.Node, " ", d.Device, " ", d.Failing, d.Errors, d.IOErrors))
	}

	const want = "pve1 rpool true true 0; pve2 rpool false false 0; pve1 pve/data false false 1; pve2 pve/data false false 0; " +
		"pve1 sda true 1 1; pve2 sda false 0 0"
	if got := strings.Join(got, "; "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
