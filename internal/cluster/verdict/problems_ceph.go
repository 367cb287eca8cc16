package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/human"
)

// monitorElectionTime is how long the Ceph monitors can fail to answer after one has left or joined, while they elect a new leader.
const monitorElectionTime = 30 * time.Second

func cephProblems(s cluster.State) []cluster.Problem {
	c := s.Ceph
	switch {
	case c == nil:
		return s.UnreadProblems(cluster.PartCeph)
	case c.Silent:
		return []cluster.Problem{silentCephProblem(s)}
	case c.Absent:
		return nil
	}
	daemons := slices.Concat(monitorProblems(s), osdProblems(s))
	all := slices.Concat(daemons, pgProblems(s, daemons), flappingProblems(s))
	all = append(all, checkProblems(s, all)...)
	return append(all, flagProblems(s)...)
}

// silentCephProblem returns the problem that no Ceph monitor answers, with its cause if one is known.
func silentCephProblem(s cluster.State) cluster.Problem {
	p := cluster.Problem{Code: cluster.CephMonitorsUnreachable, Severity: cluster.Critical, Subject: "Ceph"}
	p.Text = "Ceph does not answer: too few of its monitors run, or they cannot be reached"
	if !s.HasQuorum() {
		p.Cause = quorumLost()
		p.Next = "guests with disks in Ceph hang if OSDs are lost too"
		return p
	}

	// A network fault of SourceNode alone explains the silence only if no other node was asked. That is so in the exporter, whose state has no
	// Answers. A command asks all nodes, so only an outage of the whole network explains it there.
	cause := networkCauseOn(s, s.SourceNode, publicNetworkOnly)
	isOnlyReaderAsked := s.Answers == nil
	isReaderCutOff := cause.Code != "" && isOnlyReaderAsked
	if cause.Code == cluster.CephNetworkOutage || isReaderCutOff {
		p.Cause = cause
		return p
	}

	// The cluster has quorum, so only a minority of the nodes is lost. Such a loss explains the silence only for the time of an election.
	for _, n := range s.Nodes {
		if !n.Online && s.At.Sub(s.LostAt(n.Name)) < monitorElectionTime {
			p.Cause = nodeDown(n.Name)
		}
	}
	hasJustAnswered := s.Ceph.LastAnswer != nil && s.At.Sub(s.Ceph.AnsweredAt) < monitorElectionTime
	if p.IsEffect() || hasJustAnswered {
		p.Severity = cluster.Unknown
		p.Text = "Ceph does not answer yet"
		p.Next = "its monitors need up to 30 s for an election"
	}
	return p
}

// monitorProblems returns a problem for each monitor that is not in quorum, unless the health check MON_DOWN is muted.
func monitorProblems(s cluster.State) (all []cluster.Problem) {
	if slices.ContainsFunc(s.Ceph.Checks, func(k cluster.Check) bool { return k.Code == cephhealth.MonDown && k.Muted }) {
		return nil
	}
	for _, m := range s.Ceph.MonsDown {
		name := "mon." + m.Name
		text := "Ceph monitor " + name + " is not in quorum"
		cause := cmp.Or(causeOn(s, m.Node), networkCauseOn(s, m.Node, publicNetworkOnly))
		all = append(all, cluster.Problem{
			Code:     cluster.CephMonDown,
			Severity: cluster.Warning,
			Subject:  name,
			Cause:    cause,
			Text:     text,
		})
	}
	return all
}

// osdProblems returns the problems of OSDs that are down. The OSDs of one node share a problem, and those on a lost disk get a separate
// one. An OSD that is down and out stays a problem until it is repaired or removed.
func osdProblems(s cluster.State) (all []cluster.Problem) {
	type place struct{ node, disk string }
	down := map[place][]pve.OSD{}
	var places []place
	for _, o := range s.Ceph.OSDs {
		if !o.Up {
			at := place{o.Node, lostDiskOf(s, o)}
			down[at] = append(down[at], o)
			places = append(places, at)
		}
	}

	slices.SortFunc(places, func(a, b place) int { return cmp.Or(human.CompareNames(a.node, b.node), cmp.Compare(a.disk, b.disk)) })
	for _, at := range slices.Compact(places) {
		all = append(all, osdProblem(s, at.node, at.disk, down[at]))
	}
	return all
}

// osdProblem returns the problem of some OSDs of one node that are down. disk is the lost disk that they need, or "".
func osdProblem(s cluster.State, node, disk string, osds []pve.OSD) cluster.Problem {
	slices.SortFunc(osds, func(a, b pve.OSD) int { return a.ID - b.ID })

	p := cluster.Problem{
		Code:        cluster.CephOSDDown,
		Severity:    cluster.Warning,
		Subject:     cmp.Or(node, "Ceph"),
		OtherAlerts: []cluster.Code{cluster.CephOSDHostDown},
	}
	p.Cause = cmp.Or(causeOn(s, node), networkCauseOn(s, node, bothCephNetworks))
	for _, o := range osds {
		p.OtherSubjects = append(p.OtherSubjects, pve.OSDID(o.ID).String())
	}
	p.Text = strings.Join(p.OtherSubjects, ", ")
	if node != "" {
		p.Text += " on " + node
	}
	p.Text += human.Plural(len(osds), " is down", " are down")

	if !p.IsEffect() && !slices.ContainsFunc(osds, func(o pve.OSD) bool { return o.In }) {
		p.Text += " and out"
		if hasAllData(s.Ceph) {
			p.Next = "Ceph does without " + human.Plural(len(osds), "it until you repair or remove it", "them until you repair or remove them")
		}
	}
	if disk != "" && !p.IsEffect() {
		p.Object = disk
		p.Cause = cluster.Cause{Code: cluster.DiskLost, Subject: node, Object: disk}
	}
	return p
}

// hasAllData reports whether the OSDs that are up are known to serve all data.
func hasAllData(c *cluster.Ceph) bool {
	isKnown := !c.NoPGs && c.UnknownPGs+c.Stale == 0
	return isKnown && c.BlockedPGs() == 0 && !c.HasCheck(cephhealth.ObjectUnfound)
}

// hasTooFewOSDs estimates from the OSD map whether a pool has fewer copies left than its min_size. It is false while a manager reports the
// placement groups, because no estimate is needed then. The estimate assumes one copy on each host, so it ignores pools with more copies
// than hosts. The rule quorate:ceph_pool_copies_left makes the same estimate.
func hasTooFewOSDs(c *cluster.Ceph) bool {
	if !c.Runs() || !c.NoPGs {
		return false
	}

	hosts := map[string]bool{}
	withData := map[string]bool{}
	for _, o := range c.OSDs {
		if o.Node == "" { // the OSD has never started
			continue
		}
		hosts[o.Node] = true
		if o.In {
			withData[o.Node] = true
		}
	}

	lost := mostLostCopies(c)
	return slices.ContainsFunc(c.Pools, func(p pve.Pool) bool {
		if p.Name == ".mgr" { // no guest uses the pool of the manager
			return false
		}
		hasOneCopyPerHost := p.Size > 0 && p.Size <= len(hosts)
		fewestCopiesLeft := min(p.Size, len(withData)) - lost
		return hasOneCopyPerHost && fewestCopiesLeft < p.MinSize
	})
}

// mostLostCopies estimates how many copies the worst placement group has lost: one for each host with an OSD that is down and in. It
// assumes that OSDs of different device classes share no placement group.
func mostLostCopies(c *cluster.Ceph) (most int) {
	hostsByClass := map[string][]string{}
	for _, o := range c.OSDs {
		isLost := o.In && !o.Up && o.Node != ""
		if isLost && !slices.Contains(hostsByClass[o.Class], o.Node) {
			hostsByClass[o.Class] = append(hostsByClass[o.Class], o.Node)
			most = max(most, len(hostsByClass[o.Class]))
		}
	}
	return most
}

// isIOBlocked reports whether inactive placement groups, lost OSDs or an OSD flag keep guests from reading and writing.
func isIOBlocked(c *cluster.Ceph) bool {
	return c.BlockedPGs() > 0 || hasTooFewOSDs(c) || c.StopsIO()
}

// pgProblems returns the problems of placement groups that are inactive, unknown or degraded. Data that only moves is no problem. daemons
// are the problems of the monitors and OSDs, which can be the cause.
func pgProblems(s cluster.State, daemons []cluster.Problem) (all []cluster.Problem) {
	c := s.Ceph
	if hasTooFewOSDs(c) {
		all = append(all, cluster.Problem{
			Code:     cluster.CephPGsInactive,
			Severity: cluster.Critical,
			Subject:  "Ceph",
			Next:     "guests hang until enough OSDs are back",
			Text:     "guests cannot read or write: OSDs are down on more hosts than a pool in Ceph can lose",
		})
	}

	switch blocked := c.BlockedPGs(); {
	case blocked > 0:
		p := cluster.Problem{Code: cluster.CephPGsInactive, Severity: cluster.Critical, Subject: "Ceph"}
		p.Text = fmt.Sprintf("guests cannot read or write: %d of %d placement groups in Ceph are inactive", blocked, c.PGs)
		if c.Up < c.Num {
			p.Next = "guests hang until enough OSDs are back"
		}
		p.Cause = networkCauseOn(s, "", bothCephNetworks) // without a node, only an outage of the whole network matches
		all = append(all, p)
	case c.NoPGs:
		text := "the placement groups of Ceph: its manager does not answer"
		all = append(all, cluster.Problem{Code: cluster.CephNoActiveMgr, Severity: cluster.Unknown, Subject: "Ceph", Text: text})
	case c.UnknownPGs+c.Stale > 0:
		text := fmt.Sprintf("the state of %d of %d placement groups in Ceph", c.UnknownPGs+c.Stale, c.PGs)
		all = append(all, cluster.Problem{Code: cluster.NotRead, Severity: cluster.Unknown, Subject: "Ceph", Text: text})
	}

	if c.Degraded == 0 {
		return all
	}
	var causes []cluster.Cause
	for _, p := range daemons {
		if p.Code == cluster.CephOSDDown {
			causes = append(causes, p.AsCause())
		}
	}

	return append(all, cluster.Problem{
		Code:        cluster.CephPGsDegraded,
		Severity:    cluster.Warning,
		Subject:     "Ceph",
		Cause:       soleCause(causes),
		Text:        fmt.Sprintf("%d of %d placement groups are degraded", c.Degraded, c.PGs),
		Next:        recoveryOutlook(c),
		OtherAlerts: []cluster.Code{cluster.CephPGsUndersized},
	})
}

// recoveryOutlook says what Ceph does about missing copies, or is "" if that is unknown.
func recoveryOutlook(c *cluster.Ceph) string {
	var down []int // OSDs that are down, and not yet out
	for _, o := range c.OSDs {
		if o.In && !o.Up {
			down = append(down, o.ID)
		}
	}
	waits := len(down) > 0

	// Find an OSD flag that keeps Ceph from making new copies.
	stopping, stopped := lookup.First(c.AllFlags(), func(f cluster.OSDFlag) bool { return f.Effect == cephhealth.StopsRecovery })
	if !stopped {
		stopping, stopped = lookup.First(c.FlagsOf(down), func(f cluster.OSDFlag) bool {
			return f.Effect == cephhealth.KeepsOSDsIn || f.Effect == cephhealth.StopsBackfill
		})
	}

	switch places := usablePlaces(c); {
	case places < maxPoolSize(c):
		return "Ceph has no place for " + nthCopy(places+1) + " until OSDs are back"
	case stopped:
		return "Ceph makes no new copies while the OSD flag " + stopping.String() + " is set"
	case c.RecoveryRate > 0 && c.ToRecover > 0:
		return "Ceph restores them in about " + human.Duration(recoveryTime(c))
	case waits && maxPoolSize(c) > 0:
		return "Ceph makes new copies when an OSD has been down for 10 minutes (the default)"
	}
	return ""
}

func recoveryTime(c *cluster.Ceph) time.Duration {
	return max(time.Duration(float64(c.ToRecover)/c.RecoveryRate*float64(time.Second)), time.Second)
}

// maxPoolSize returns the highest number of copies that a pool keeps, or 0 if the pools are unknown.
func maxPoolSize(c *cluster.Ceph) (most int) {
	for _, p := range c.Pools {
		most = max(most, p.Size)
	}
	return most
}

// usablePlaces returns the number of failure domains that can take a copy. It usually counts hosts. If a pool has more copies than the
// cluster has hosts, its failure domain must be the OSD, so it counts OSDs.
func usablePlaces(c *cluster.Ceph) int {
	hosts := map[string]bool{}
	usableHosts := map[string]bool{}
	usableOSDs := 0
	for _, o := range c.OSDs {
		hosts[o.Node] = true
		if o.Up && o.In {
			usableHosts[o.Node] = true
			usableOSDs++
		}
	}
	if len(hosts) < maxPoolSize(c) {
		return usableOSDs
	}
	return len(usableHosts)
}

func nthCopy(n int) string {
	switch n {
	case 2:
		return "a second copy"
	case 3:
		return "a third copy"
	}
	return "all copies"
}

// checkProblems returns a problem for each Ceph health check, unless one of the problems in found already describes the same fault.
func checkProblems(s cluster.State, found []cluster.Problem) (all []cluster.Problem) {
	c := s.Ceph
	for _, k := range c.Checks {
		p := cluster.Problem{Subject: "Ceph", Text: "Ceph reports " + k.Code, Check: k.Code, Object: checkObject(k)}
		p.Code, p.Severity = checkAlert(k)
		isSameFault := func(other cluster.Problem) bool { return other.Code == p.Code && other.Severity != cluster.Unknown }
		if !k.IsOwnProblem() || c.OnlyPeers(k) || slices.ContainsFunc(found, isSameFault) {
			continue
		}

		flags := flagsOfCheck(c, k.Code)
		messageLacksFlags := k.Message == "" || k.Code == cephhealth.GroupFlags
		switch {
		case len(flags) > 0 && messageLacksFlags:
			p.Text += ": " + flagList(flags)
		default:
			p.Text += ": " + k.Explanation() + fullestOSDText(c, k.Code)
		}
		if k.Code == cluster.FlagsCheck {
			p.Cause = afterShutdown(s)
		}
		all = append(all, p)
	}

	all = append(all, keyTypeProblems(c)...)
	if c.Health != "HEALTH_OK" && len(c.Checks) == 0 {
		p := cluster.Problem{Subject: "Ceph", Text: "Ceph is " + c.Health}
		p.Code, p.Severity = checkAlert(cluster.Check{Error: c.Health != "HEALTH_WARN"})
		all = append(all, p)
	}
	return all
}

// checkAlert returns the alert that reports a health check, and its severity.
func checkAlert(k cluster.Check) (cluster.Code, cluster.Severity) {
	switch row := k.Definition(); {
	case row.Alert != "" && !row.Critical: // also for HEALTH_ERR, which Ceph gives to a scrub error or a failed module of the manager
		return cluster.Code(row.Alert), cluster.Warning
	case row.Critical || k.Error:
		return cmp.Or(cluster.Code(row.Alert), cluster.CephHealthError), cluster.Critical
	default:
		return cluster.CephHealthWarning, cluster.Warning
	}
}

// checkObject returns the name of the health check in Alert.Object. It is "" if the alert for this check does not name it.
func checkObject(k cluster.Check) string {
	code, _ := checkAlert(k)
	return cluster.AlertOf(map[string]string{"alertname": string(code), "name": k.Code}).Object
}
