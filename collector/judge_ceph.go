package collector

import (
	"cmp"
	"strings"
	"time"
)

var (
	osdDown = NewGauge("quorate_osd_down",
		"Only for core.yaml; own rules read ceph_osd_up. "+
			"1 for each OSD that is down, then 0 for 10 minutes. 2 while a reboot can explain that: in its first minute, and for 630 s "+
			"after its node has left the cluster, but at most until 2 minutes after its return. "+
			"Label osd_host is empty if the host is unknown.", "ceph_daemon", "osd_host")
	osdsKnown = NewGauge("quorate_osds_known",
		"1 if the OSDs were read, so that quorate_osd_down lists all that are down. Else absent.")
	cephCheckRaised = NewGauge("quorate_ceph_check_raised",
		"1 for each health check of Ceph that is raised and not muted. Label level is error or warning. "+
			"A failed module of the manager is only a warning.", "name", "level")
)

// The values of osdDown. The excuse is the higher one, so that "max" prefers an exporter that has seen the node leave to one that has not.
const (
	osdIsDown    = 1
	osdMayReboot = 2
)

func (j *Judge) addOSDsDown(m *Metrics, now time.Time, f Facts) {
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
	for osd, isUp := range up {
		node, _, _ := strings.Cut(hosts[osd], ".")
		switch {
		case isUp && j.osds.WasDown(osd): // a series that vanishes while Prometheus restarts would keep its value for 5 minutes
			m.Add(osdDown, 0, osd, hosts[osd])
		case isUp:
		case j.osds.MayReboot(now, osd, node):
			m.Add(osdDown, osdMayReboot, osd, hosts[osd])
		default:
			m.Add(osdDown, osdIsDown, osd, hosts[osd])
		}
	}
}

// noteOSDHosts returns the last known host of each OSD in existing. Ceph lists the hosts in a separate answer, which can be missing.
// An OSD without its host would lose the excuse of a reboot, and get a second alert.
func (j *Judge) noteOSDHosts(f Facts, existing map[string]bool) map[string]string {
	read := map[string]string{}
	for osd := range f.Each(cephOSDMeta.Name) {
		read[osd.Label("ceph_daemon")] = osd.Label("hostname")
	}

	hosts := make(map[string]string, len(existing))
	for osd := range existing {
		hosts[osd] = cmp.Or(read[osd], j.osdHosts[osd])
	}
	j.osdHosts = hosts
	return hosts
}

func (m *Metrics) addCephChecks(f Facts) {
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
