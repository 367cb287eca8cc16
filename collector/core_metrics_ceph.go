package collector

import (
	"cmp"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	osdDown = NewGauge("quorate_osd_down",
		"Only for core.yaml; own rules read ceph_osd_up. "+
			"1 for each OSD that is down, then 0 for 10 minutes. 2 while planned work can explain that: for 90 s, or 330 s with a flag such as "+
			"noout, and for up to 15 minutes after its node has left the cluster. "+
			"Label osd_host is empty if the host is unknown.", "ceph_daemon", "osd_host")
	osdFlapping = NewGauge("quorate_osd_flapping",
		"For an OSD that went down 3 times or more, and was never up for 15 minutes in between: that number. Then 0 for 10 minutes. "+
			"The absence of its node does not count. Label osd_host is empty if the host is unknown.", "ceph_daemon", "osd_host")
	osdsKnown = NewGauge("quorate_osds_known",
		"1 if the OSDs were read, so that quorate_osd_down lists all that are down. Else absent.")
	cephCheckRaised = NewGauge("quorate_ceph_check_raised",
		"1 for each health check of Ceph that is raised and not muted. Label level is error or warning. "+
			"A failed module of the manager is only a warning.", "name", "level")
	pgsUnavailable = NewGauge(metricname.CephPGsUnavailable,
		"Number of PGs that are inactive or stale, without those that only peer for a moment, as in a split or a merge.")
	pgsAdvance = NewGauge("quorate_ceph_pgs_advancing",
		"1 if all PGs were active within the last minute, or a split or merge explained the others. "+
			"0 if some were inactive for 2 minutes. Else absent.")
)

// cephMemory is what CoreMetrics remembers about Ceph.
type cephMemory struct {
	osdHosts map[string]string
	flaps    faults.FlapWatch
	pgs      faults.PGWatch
}

func (j *CoreMetrics) addCephFaults(m *Metrics, now time.Time, f MetricSet) {
	j.addOSDsDown(m, now, f)
	j.addUnavailablePGs(m, now, f)
}

func (j *CoreMetrics) addUnavailablePGs(m *Metrics, now time.Time, f MetricSet) {
	c := &cluster.Ceph{Checks: f.cephChecks()}
	f.countPGs(c)
	if c.PGs == 0 || len(f.By(metricname.CephPGActive, "pool_id")) == 0 { // they were not read, or there is no pool
		return
	}

	c.Progress = j.ceph.pgs.Observe(now, c)
	m.Add(pgsUnavailable, float64(c.UnavailablePGs()))
	if c.Progress != cluster.PGProgressUnknown {
		m.Add(pgsAdvance, boolean(c.Progress == cluster.PGsAdvance))
	}
}

// readCephJudgements gives the verdict the judgements that the alerts get.
func (f MetricSet) readCephJudgements(c *cluster.Ceph) {
	switch {
	case f.Is(pgsAdvance.Name, 1):
		c.Progress = cluster.PGsAdvance
	case f.Is(pgsAdvance.Name, 0):
		c.Progress = cluster.PGsStall
	}

	for osd, failures := range f.Each(osdFlapping.Name) {
		if id, err := pve.ParseOSDID(osd.Label("ceph_daemon")); err == nil && failures > 0 {
			c.Flapping = append(c.Flapping, int(id))
		}
	}
}

// The values of osdDown. The excuse is the higher one, so that "max" prefers an exporter that has seen the node leave to one that has not.
const (
	osdIsDown    = 1
	osdMayReboot = 2
)

func (j *CoreMetrics) addOSDsDown(m *Metrics, now time.Time, f MetricSet) {
	up := map[string]bool{}
	for osd, v := range f.Each(cephOSDUp.Name) {
		up[osd.Label("ceph_daemon")] = v == 1
	}
	if _, asksCeph := f.By(sourceUp.Name, "source")["ceph"]; !asksCeph && len(up) == 0 { // another job can scrape Ceph
		return
	}

	j.osds.ObserveOSDs(now, up)
	if len(up) == 0 {
		return
	}
	m.Add(osdsKnown, 1)

	hosts := j.noteOSDHosts(f, up)
	in := f.By(cephOSDIn.Name, "ceph_daemon")
	checks := cluster.Ceph{Checks: f.cephChecks()}
	hasFlags := checks.HasCheck(cephhealth.ClusterFlags) || checks.HasCheck(cephhealth.GroupFlags)
	for osd, isUp := range up {
		node, _, _ := strings.Cut(hosts[osd], ".")
		isIn, isKnown := in[osd]
		switch {
		case isUp && j.osds.WasDown(osd): // a series that vanishes while Prometheus restarts would keep its value for 5 minutes
			m.Add(osdDown, 0, osd, hosts[osd])
		case isUp:
		case j.osds.ObserveDown(now, osd, node, hasFlags || isKnown && isIn == 0):
			m.Add(osdDown, osdIsDown, osd, hosts[osd])
		default:
			m.Add(osdDown, osdMayReboot, osd, hosts[osd])
		}
	}
	j.addFlappingOSDs(m, now, up, hosts)
}

func (j *CoreMetrics) addFlappingOSDs(m *Metrics, now time.Time, up map[string]bool, hosts map[string]string) {
	osds := make([]faults.OSDReading, 0, len(up))
	for osd, isUp := range up {
		node, _, _ := strings.Cut(hosts[osd], ".")
		osds = append(osds, faults.OSDReading{Name: osd, Host: hosts[osd], Up: isUp, NodeIsAway: j.osds.IsAway(node)})
	}

	for _, flap := range j.ceph.flaps.Observe(now, osds) {
		m.Add(osdFlapping, float64(flap.Failures), flap.OSD, flap.Host)
	}
}

// noteOSDHosts returns the last known host of each OSD in existing. Ceph lists the hosts in a separate answer, which can be missing.
// An OSD without its host would lose the excuse of a reboot, and get a second alert.
func (j *CoreMetrics) noteOSDHosts(f MetricSet, existing map[string]bool) map[string]string {
	read := map[string]string{}
	for osd := range f.Each(cephOSDMeta.Name) {
		read[osd.Label("ceph_daemon")] = osd.Label("hostname")
	}

	hosts := make(map[string]string, len(existing))
	for osd := range existing {
		hosts[osd] = cmp.Or(read[osd], j.ceph.osdHosts[osd])
	}
	j.ceph.osdHosts = hosts
	return hosts
}

func (m *Metrics) addCephChecks(f MetricSet) {
	for _, check := range f.cephChecks() {
		switch {
		case check.Muted:
		case check.Error && check.Code != "MGR_MODULE_ERROR":
			m.Add(cephCheckRaised, 1, check.Code, "error")
		default:
			m.Add(cephCheckRaised, 1, check.Code, "warning")
		}
	}
}
