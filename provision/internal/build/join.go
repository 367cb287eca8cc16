package build

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Join returns the step that adds all nodes except the first to the cluster. They join one after the other, because corosync accepts one
// new node at a time, and each join needs quorum.
func Join(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "join",
		Title:  "other nodes join the cluster",
		Needs:  []string{"cluster-create"},
		Resume: e.Resume("clusterjoin"),
		Plan:   e.Plan(planJoins),
		Wait:   e.Do(waitForAllOnline),
	}
}

func planJoins(o *op.Op) ([]engine.Change, error) {
	changes, err := PlanMembers(o)
	if err != nil {
		return nil, err
	}
	if err := forbidJoinsWithOldMonitor(o, changes); err != nil {
		return nil, err
	}
	return WithJoinEffects(o, changes, false)
}

// PlanMembers plans the joins of the nodes in the cluster file. It also checks the certificates and the corosync links of the members.
func PlanMembers(o *op.Op) ([]engine.Change, error) {
	m, err := o.Cluster()
	if err != nil {
		return nil, err
	}

	var ring map[string]corosync.ConfNode
	uncertified := ""
	if m.Name != "" {
		if ring, err = op.From(o, m.Node, pve.ReadRing); err != nil {
			return nil, err
		}
		if uncertified, err = o.MemberWithoutCertificate(m.Node); err != nil {
			return nil, err
		}
	}

	return op.OnNodes(o, o.Names(), func(o *op.Op, name string) (changes []engine.Change, err error) {
		n, _ := o.Spec.Node(name)
		conf, listed := ring[name]
		if name != m.Node {
			if changes, err = PlanJoin(o, m, n, listed); err != nil {
				return nil, err
			}
		}

		if name == uncertified && len(changes) == 0 {
			changes = append(changes, engine.Change{
				Node: name, Text: "create the missing certificate of the API", Path: "member/" + name + "/certificate",
				From: "missing", To: "made", Action: engine.Update, Risk: engine.Safe,
				Do: o.Do(func(o *op.Op) error { return ensureCertificate(o, name) }),
			})
		}
		if listed && len(changes) == 0 {
			if changes, err = planRenewal(o, m.Node, name); err != nil {
				return nil, err
			}
		}
		return append(changes, differentLinks(o.Env, n, conf.Rings)...), nil
	})
}

func waitForAllOnline(o *op.Op) error {
	return o.Wait("all nodes to be online and to have quorum", op.JoinLimit, func(o *op.Op) (bool, string, error) {
		m, err := o.Cluster()
		if err != nil {
			return false, "", err
		}
		var offline []string
		for _, n := range o.Names() {
			if _, online := m.Has(n); !online {
				offline = append(offline, n)
			}
		}
		state := fmt.Sprintf("quorum: %t, offline: %s", m.Quorate, strings.Join(offline, ", "))
		return m.Name == o.Name() && m.Quorate && len(offline) == 0, state, nil
	})
}

// PlanJoin plans the join of the node n to the cluster m. listed is true if corosync.conf of the cluster has the node already.
func PlanJoin(o *op.Op, m pve.Members, n spec.Node, listed bool) ([]engine.Change, error) {
	c := engine.Change{Node: n.Name, Path: "member/" + n.Name, To: linkText(nodeLinks(o.Env, n)), Action: engine.Create, Risk: engine.Low}
	c.Text = "join the cluster"
	c.AddsNode = true
	c = op.WithDetails(c, c.To)
	c.Do = o.Do(func(o *op.Op) error { return joinNode(o, n, listed) })
	if listed {
		return planUnfinishedJoin(o, m, c)
	}

	own, err := o.ClusterAt(n.Name)
	if err != nil {
		return nil, err
	}
	var guests []pve.Guest
	if own.Name == "" {
		if guests, err = op.OfNode(o, n.Name, pve.ReadNodeGuests); err != nil {
			return nil, err
		}
	}

	switch {
	case own.Name == o.Name():
		c.From = "believes to be a member"
		c = op.Forbidden(c, "the node has files of this cluster, but the cluster does not list it; "+
			"follow `man pvecm`, section \"Separate a Node Without Reinstalling\"")
	case own.Name != "":
		c.From = "in cluster " + own.Name
		c = op.Forbidden(c, "the node is already in cluster "+own.Name+"; check its address, or use another machine")
	case len(guests) > 0:
		c.From = fmt.Sprintf("%d guests", len(guests))
		c = op.Forbidden(c, "the node has "+c.From+", whose VMIDs may exist in the cluster; back up these guests and remove them")
	default:
		return forbidIfHAWouldReset(o, m, c)
	}
	return []engine.Change{c}, nil
}

// planUnfinishedJoin plans for a node that is in corosync.conf already. c is the change that would join it as a new node. If the node is
// online and has quorum, there is no change. Otherwise c becomes a wait for the node or, with --repair-join, a removal and a new join.
// A machine that is not joining at all is left to planOutsider.
func planUnfinishedJoin(o *op.Op, m pve.Members, c engine.Change) ([]engine.Change, error) {
	// Read the cluster as the node itself sees it. During a join, its API restarts and does not answer for a while.
	isRestartError := func(err error) bool { return nodes.Passing(err) || nodes.Unreachable(err) }
	policy := wait.Policy{Clock: o.Clock, Pauses: []time.Duration{2 * time.Second}, Again: isRestartError}
	_, online := m.Has(c.Node)
	if online {
		policy.Tries = 3 // retry, because one lost request must not make --repair-join remove a working member
	}
	var own pve.Members
	err := wait.Retry(o.Ctx, policy, func(context.Context) (err error) {
		own, err = o.ClusterAt(c.Node)
		return err
	})

	mayBeRestarting := err != nil && o.Ctx.Err() == nil && isRestartError(err)
	if err != nil && !mayBeRestarting {
		return nil, err
	}
	if e, ok := errors.AsType[*pve.Error](err); ok && online && e.Kind == pve.Forbidden {
		return nil, err // the node works, but the API user lacks a privilege
	}
	hasJoined := err == nil && online && own.Name == o.Name() && own.Quorate
	if hasJoined {
		return nil, nil
	}

	c.Action = engine.Update
	c.From = "listed, but not up"
	c.Text = "remove the node from the cluster and join it again"
	c.Summary = c.Text
	if err == nil && !online && own.Name == "" {
		outside, err := isOutside(o, c.Node)
		if err != nil && !isRestartError(err) {
			return nil, err
		}
		if outside {
			return planOutsider(o, m, c)
		}
	}
	if o.RepairJoin {
		return forbidIfHAWouldReset(o, m, c)
	}

	c.Risk = engine.Safe
	c.Text = "wait until the node has finished joining"
	c.Summary = c.Text
	return []engine.Change{c}, nil
}

// joinNode makes a node a member. If the cluster lists the node already, joinNode only waits for it or, with --repair-join, removes it and
// joins it again.
func joinNode(o *op.Op, n spec.Node, listed bool) error {
	m, err := o.Cluster()
	if err != nil {
		return err
	}
	if listed && o.RepairJoin {
		if err := removeNode(o, m, n.Name); err != nil {
			return err
		}
	}

	if listed && !o.RepairJoin {
		err = waitForJoin(o, m.Node, n.Name, "")
	} else {
		err = wait.Retry(o.Ctx, retryWhileAPIReloads(o, m.Node), func(context.Context) error { return joinAndWait(o, m, n) })
	}
	if err != nil {
		return err
	}

	if err := ensureCertificate(o, n.Name); err != nil {
		return err
	}
	return renewAfterJoin(o, m)
}

// joinAndWait starts the join of a node, and waits until the node is a member.
func joinAndWait(o *op.Op, m pve.Members, n spec.Node) error {
	// The join can report an error although the node has become a member. The error is then ignored, because joinNode waits for the node
	// and repairs the certificates.
	upid, err := startJoin(o, m, n)
	if err != nil && !seesOnline(o, m.Node, n.Name) {
		return err
	}
	return waitForJoin(o, m.Node, n.Name, upid)
}

// seesOnline returns whether a member answers, has quorum, and reports a node online.
func seesOnline(o *op.Op, member, name string) bool {
	m, err := o.ClusterAt(member)
	_, online := m.Has(name)
	return err == nil && online && m.Quorate
}

// startJoin starts the join and returns the UPID of its task. A join over SSH has no task, and returns "".
func startJoin(o *op.Op, m pve.Members, n spec.Node) (upid string, err error) {
	member, _ := o.Spec.Node(m.Node)
	address := member.Management.String()
	password := o.JoinPassword.Reveal()
	hasNoPassword := password == "" && o.Want().Access.API.Password.IsZero()
	if o.BySSH || hasNoPassword {
		return "", joinBySSH(o, n, m.Node, address)
	}

	// For some seconds after the previous join, a member cannot return its join information.
	var fingerprint string
	err = o.Wait("the join information of "+m.Node, op.AnswerLimit, func(o *op.Op) (done bool, state string, err error) {
		fingerprint, err = o.Fingerprint(m.Node)
		return fingerprint != "", "the fingerprint of its certificate is missing", err
	})
	if err != nil {
		return "", err
	}
	if password == "" {
		if password, err = o.Secret(o.Want().Access.API.Password, "the password of root@pam, which is needed to join"); err != nil {
			return "", err
		}
	}

	p := pve.Params{"hostname": address, "password": password, "fingerprint": fingerprint}
	if upid, err = op.Call[string](o, n.Name, "POST", "/cluster/config/join", addLinks(p, nodeLinks(o.Env, n))); err != nil {
		return "", err
	}
	o.Report.Task(n.Name, upid)
	return upid, nil
}

// waitForJoin waits until the cluster and the new node see each other, and both have quorum. It asks member first, because the API of the
// new node restarts during the join, with another key and certificate. upid is the task of the join, or "".
func waitForJoin(o *op.Op, member, name, upid string) error {
	var failed *operation.TaskError
	var last pve.Members
	err := o.Wait(name+" to join cluster "+o.Name(), op.JoinLimit, func(o *op.Op) (bool, string, error) {
		m, err := o.ClusterAt(member)
		if err != nil {
			return false, "", err
		}
		last = m
		state := joinState(m, name)
		if _, online := m.Has(name); !online || !m.Quorate {
			// The node has not joined yet, so end the wait if its task has failed. Once the node is online with quorum, a failure of the
			// task does not matter, because joinNode repairs what is missing.
			if t := taskStatus(o, upid); t.Failed() {
				failed = o.Tasks().Failure(o.Ctx, upid, t.Exit)
			}
			return failed != nil, state, nil
		}

		own, err := o.ClusterAt(name)
		if err != nil {
			return false, state + "; the node does not answer yet: " + err.Error(), nil
		}
		return own.Name == o.Name() && own.Quorate, state + "; the node has no quorum yet", nil
	})

	switch {
	case failed != nil:
		return failed
	case err == nil:
		o.Tasks().Warn(o.Ctx, upid, taskStatus(o, upid).Exit, o.Report)
		return nil
	case o.Ctx.Err() != nil:
		return err
	}
	return op.Advise(err, name, "%s", joinAdvice(last, member, name))
}

// joinState describes how a member sees a node that joins.
func joinState(m pve.Members, name string) string {
	listed, online := m.Has(name)
	switch {
	case !listed:
		return m.Node + " does not list the node yet"
	case !m.Quorate:
		return m.Node + " has no quorum until the node is online"
	case !online:
		return m.Node + " reports the node offline"
	}
	return m.Node + " reports the node online"
}

// taskStatus returns the state of the task of a join. It is the zero value if there is no task, or if the node does not answer. Errors are
// ignored, because the task only explains a failure: the list of members shows whether the join is complete.
func taskStatus(o *op.Op, upid string) (t operation.TaskStatus) {
	if upid != "" {
		t, _ = o.Tasks().Status(o.Ctx, upid)
	}
	return t
}

// joinAdvice returns what to do about a node that is not online after the time limit.
func joinAdvice(m pve.Members, member, name string) string {
	listed, online := m.Has(name)
	switch {
	case !listed:
		return fmt.Sprintf("%s does not list the node: run apply again to join it", member)
	case online:
		return "the node is in the cluster, but its API does not answer yet: run apply again"
	}
	text := "check `journalctl -u corosync -u pve-cluster` on " + name +
		", and check that the nodes reach each other on every corosync link; then run apply again"
	if !m.Quorate && len(m.Nodes) == 2 {
		text += fmt.Sprintf(". Until the node is online, %s has no quorum", member)
	}
	return text + ". If the node has no guests, " +
		"`quorate provision apply --target join --repair-join` removes it from the cluster and joins it again"
}
