package chaos

import (
	"fmt"
	"strconv"
	"time"
)

// An amount is something that sentences count.
type amount string

const (
	missingVotes    amount = "missing votes"
	monsInQuorum    amount = "monitors in quorum"
	managersMissing amount = "missing Ceph managers of a node"
	osdsUpOnNode    amount = "OSDs of a node that are up"
	osdsDownOnNode  amount = "OSDs of a node that are down"
	inactivePGs     amount = "inactive PGs"
	undersizedPGs   amount = "undersized PGs"
	pgsLackingACopy amount = "PGs with too few copies"
)

// is returns the fact that an amount has a value.
func (a amount) is(n int) kind { return kind(string(a) + ": " + strconv.Itoa(n)) }

// observeAmounts notes the amounts as corosync and the maps of Ceph have them.
func (t *truth) observeAmounts() {
	w := t.world
	for _, n := range w.members() {
		if n.corosyncRuns() && !w.hasQuorum(n) {
			present, expected := viewpoint{w, n}.partitionVotes()
			missing := missingVotes.is(expected/2 + 1 - present)
			t.note(true, subject{kind: missing, node: n})
			t.note(true, subject{kind: missing})
		}
	}
	c := w.ceph
	if c == nil {
		return
	}
	t.note(true, subject{kind: monsInQuorum.is(len(where(c.mons, isUp)))})
	for _, m := range c.mgrs {
		t.note(!m.up, subject{kind: managersMissing.is(1), node: m.node})
	}
	for _, n := range w.nodes {
		osds := where(c.osds, func(o *daemon) bool { return o.node == n })
		up := len(where(osds, isUp))
		t.note(true, subject{kind: osdsUpOnNode.is(up), node: n})
		t.note(true, subject{kind: osdsDownOnNode.is(len(osds) - up), node: n})
	}
	t.note(true, subject{kind: inactivePGs.is(c.countPGs(poolMinSize, pgsPeering))})
	t.note(true, subject{kind: undersizedPGs.is(c.countPGs(poolSize, pgsUndersized))})
	t.note(true, subject{kind: pgsLackingACopy.is(c.countPGs(poolSize, pgsUndersized, pgsDegraded))})
}

// countPGs returns the number of placement groups that have fewer copies than least, or one of the conditions.
func (c *cephCluster) countPGs(least int, conditions ...kind) (n int) {
	up := c.osdsThat(isUp)
	for i, pg := range c.pgs {
		isWhole := pg.copies(up) == poolSize && !pg.backfills
		hasCondition := i == 0 && (isWhole || pgsPeering.in(conditions...)) && c.world.has(conditions...)
		if pg.copies(up) < least || hasCondition {
			n++
		}
	}
	return n
}

// checkAmount compares the first number of a sentence, if it has one, with an amount of a node or of the cluster.
func (s *sentence) checkAmount(a amount, of *node) {
	if s.numbers == nil {
		return
	}
	const resendDelay = time.Minute // Alertmanager gets the new text of an alert only this often
	n, err := strconv.Atoi(s.numbers[0])
	if err != nil || !s.truth.held(subject{kind: a.is(n), node: of}, span{s.in.from - resendDelay, s.in.to}) {
		s.isFalse("miscounts "+string(a), fmt.Sprint("the number was not ", s.numbers[0]))
	}
}

// countsInCluster asserts an amount of the cluster.
func countsInCluster(a amount) assertion {
	return func(s *sentence) { s.checkAmount(a, nil) }
}

// countsOnNodes asserts an amount of each node of the sentence, or of the cluster if it names none.
func countsOnNodes(a amount) assertion {
	return func(s *sentence) {
		if s.nodes == nil {
			s.checkAmount(a, nil)
		}
		for _, n := range s.nodes {
			s.checkAmount(a, n)
		}
	}
}
