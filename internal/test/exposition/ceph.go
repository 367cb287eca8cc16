package exposition

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/source/ceph"
)

// Ceph returns what the Ceph collector exports of a cluster. A command without an answer costs only its series; an
// answer that cannot be parsed fails the test.
func Ceph(t testing.TB, c ceph.Commander) Metrics {
	t.Helper()
	read := func(context.Context) (ceph.Snapshot, error) {
		s, err := ceph.Read(c)
		if errors.Is(err, ceph.ErrAnswer) {
			t.Fatal(err)
		}
		return s, err
	}
	collect, err := collector.CephSpec().New(collector.Sources{Ceph: read})
	if err != nil {
		t.Fatal(err)
	}
	all, _ := Gather(t, collect)
	return all
}

// daemonCounters are families that the manager module copies from the performance counters of the daemons. No command
// returns them, and the module omits them since Ceph 18.
var daemonCounters = regexp.MustCompile(`^ceph_(bluefs|bluestore|rocksdb|paxos|prioritycache|objecter|purge_queue|mds|rgw|` +
	`mon_(session|num|election)|osd_(op|recovery|sub|numpg|snap|tier|agent|stat_bytes))([:_].*)?$`)

// CephKnown returns why a series may differ from the one of Ceph's manager module in any cluster, "" if it must not.
func CephKnown(d Difference, theirs, ours Metrics) string {
	family := Family(d.Series)
	is := func(names string) bool { return regexp.MustCompile(`^ceph_(` + names + `)$`).MatchString(family) }
	missing, extra := d.Ours == "", d.Theirs == ""
	up, _ := ours.osdUp(d.Series)
	_, theyList := theirs.osdUp(d.Series)
	_, weExport := ours.Types[family]
	_, theyExport := theirs.Types[family]
	switch {
	case missing && !weExport && daemonCounters.MatchString(family) && !strings.HasSuffix(family, "_metadata"):
		return "performance counter of a daemon"
	case extra && !theyExport && is(`osd_stat_bytes|osd_stat_bytes_used|osd_numpg`):
		return "performance counter of a daemon, which we get from the manager"
	case missing && is(`osd_stat_bytes|osd_stat_bytes_used|osd_numpg`) && up == 0:
		return "the module keeps the last counters of an OSD that is down"
	case extra && is(`osd_(up|in|weight|metadata)`) && up == 0 && !theyList:
		return "the module skips an OSD that has not sent its metadata"
	case !missing && !extra && is(`osd_numpg`):
		return "the OSD also counts PGs that it will remove"
	case missing && is(`prometheus_collect_duration_seconds_.*`):
		return "duration of the module's own scrape"
	case missing && is(`rbd_image_metadata`):
		return "our Ceph user has no right to read RBD images"
	case d.Theirs+d.Ours == "0" && is(`health_detail`):
		return "resolved health check: the module keeps them in the cluster, we in the process"
	case (missing || extra) && is(`daemon_health_metrics`):
		return "the module lists all daemons that ever reported, we those that are up"
	case extra && strings.HasPrefix(family, "quorate_"):
		return "metric of our own"
	case extra && !theyExport && is(`osd_(near)?full_ratio|cluster_osd_blocklist_count|cluster_by_class_\w+`):
		return "metric of a later release"
	}
	return ""
}

// osdUp returns ceph_osd_up of the OSD in the labels of a series.
func (m Metrics) osdUp(series string) (up float64, known bool) {
	_, labels, _ := strings.Cut(series, `ceph_daemon="`)
	osd, _, _ := strings.Cut(labels, `"`)
	up, known = m.Series[Key("ceph_osd_up", "ceph_daemon", osd)]
	return up, known
}
