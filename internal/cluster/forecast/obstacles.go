package forecast

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// Obstacles returns the reasons why no operation may start. They are stricter than the verdict: while Ceph moves data, the cluster is
// healthy, but no node may go down. Whether one particular node may go down is answered by NodeLoss and PlannedLoss.
func Obstacles(s cluster.State) (all []cluster.Problem) {
	for _, n := range s.Nodes {
		if s.HasQuorum() && !n.Usable() && !s.IsOffAsSpare(n.Name) {
			all = append(all, n.Problem())
		}
	}

	if !s.Ceph.Runs() {
		return all
	}
	c := s.Ceph
	repair := repairBeforeRecovery(c)
	codes := c.BlockingCodes()
	if len(codes) > 0 {
		all = append(all, cluster.Problem{
			Code:    cluster.CephNotHealthy,
			Subject: "Ceph",
			Text:    fmt.Sprintf("Ceph is %s: %s", c.Health, strings.Join(codes, ", ")),
			Fix:     cmp.Or(repair, "wait until it is healthy") + ", `ceph health detail` shows more",
			Accept:  strings.Join(codes, ","),
		})
	}

	if c.Unclean > 0 {
		all = append(all, cluster.Problem{
			Code:    cluster.PGsNotClean,
			Subject: "Ceph",
			Text:    fmt.Sprintf("%d of %d placement groups are not active and clean", c.Unclean, c.PGs),
			Fix:     cmp.Or(repair, "wait until Ceph has recovered"),
			Accept:  cluster.AcceptRecovery,
		})
	}
	return append(all, ioRefusals(c)...)
}

// repairBeforeRecovery returns what to do if OSDs are down and Ceph makes no new copies of their data, or else "". Waiting does not help then
// if the OSDs have noout, or if no other host can take the copies, as in a cluster of three nodes.
func repairBeforeRecovery(c *cluster.Ceph) string {
	isMoving := func(state string) bool {
		return strings.Contains(state, "recover") || strings.Contains(state, "backfill")
	}
	if c.Degraded == 0 || slices.ContainsFunc(c.States, isMoving) {
		return ""
	}

	var down []string
	for _, osd := range c.OSDs {
		if !osd.Up {
			down = append(down, pve.OSDID(osd.ID).String())
		}
	}
	if len(down) == 0 {
		return ""
	}
	return "Ceph makes no new copies now, so start or replace " + strings.Join(down, ", ")
}

// flagRefusal returns the flag as a reason to refuse an operation. The refusal has no value for --accept, because the user can simply remove
// the flag with one command.
func flagRefusal(f cluster.OSDFlag) cluster.Problem {
	command := "ceph osd unset " + f.Name
	if f.Group != "" {
		command = "ceph osd unset-group " + f.Name + " " + f.Group
	}

	p := cluster.Problem{
		Code:    cluster.HarmfulOSDFlag,
		Subject: "Ceph",
		Text:    f.Sentence(),
		Fix:     "remove it first with `" + command + "`",
	}
	switch f.Effect {
	case cephhealth.KeepsOSDsUp:
		p.Text += ", so lost OSDs would count as up, and guests would hang"
	case cephhealth.StopsIO:
		p.Text += ", so guests with disks in Ceph hang"
	}
	return p
}

// ioRefusals returns a reason to refuse operations for each flag that stops all guest I/O, such as pause.
func ioRefusals(c *cluster.Ceph) (all []cluster.Problem) {
	for _, f := range c.AllFlags() {
		if f.Effect == cephhealth.StopsIO {
			all = append(all, flagRefusal(f))
		}
	}
	return all
}
