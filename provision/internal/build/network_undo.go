package build

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/op"
)

// restoreTimeout is how long apply waits for a restore that has begun.
const restoreTimeout = 30 * time.Second

// undo restores the old network after an error. It returns the error with the state of the node and the advice, or nil if err is nil.
func (p *networkPlan) undo(o *op.Op, err error, advice string) error {
	if err == nil {
		return nil
	}
	if o.Ctx.Err() != nil {
		return p.leaveToTimer(err, advice)
	}

	failed := p.timer.RestoreNow(o.Ctx)
	if op.CommandFailed(failed) { // the timer has fired already, and a write can have come after that
		failed = p.dropStaged(o)
	}
	if failed != nil {
		return p.leaveToTimer(err, advice)
	}
	return p.checkRestore(o, err, advice)
}

func (p *networkPlan) dropStaged(o *op.Op) error {
	return o.Nodes.API(p.node).Do(o.Ctx, "DELETE", "/nodes/"+p.node+"/network", nil, nil)
}

// checkRestore waits for a restore that has begun, and returns err with its result. The exit status of ifreload would not show that: it is
// also 1 for a fault of any other interface.
func (p *networkPlan) checkRestore(o *op.Op, err error, advice string) error {
	var hasEnded bool
	var left []string
	failed := o.Wait(p.node+" to restore its old network", restoreTimeout, func(o *op.Op) (bool, string, error) {
		restoring, err := isRestoring(o, p.node)
		if err != nil || restoring {
			return false, "a change of the network was not finished", err
		}
		hasEnded = true
		left, err = p.findLeftovers(o)
		return err == nil && left == nil, "it has not restored " + strings.Join(left, ", "), err
	})

	state := p.node + " has its old network, and no pending change"
	repair := fmt.Sprintf("run `%s` on it", nodes.RestoreNetworkByHand)
	switch {
	case failed == nil:
	case !hasEnded:
		return p.leaveToTimer(err, advice)
	case left == nil:
		state = fmt.Sprintf("it is not known whether %s has restored its old network; if it has not, %s", p.node, repair)
	default:
		state = fmt.Sprintf("%s has failed to restore %s; %s, and reboot it if that does not help", p.node, strings.Join(left, ", "), repair)
	}
	return op.Advise(err, p.node, "%s", thenAdvice(state, advice))
}

// findLeftovers returns the files and the links in use that are not as before the changes.
func (p *networkPlan) findLeftovers(o *op.Op) (left []string, err error) {
	text, err := o.Output(p.node, nodes.ReadFile(nodes.InterfacesFile))
	if err != nil {
		return nil, err
	}
	pending, err := nodes.ReadPendingNetwork(o.Ctx, o.Nodes.Shell(p.node))
	if err != nil {
		return nil, err
	}
	links, err := nodes.ReadLinks(o.Ctx, o.Nodes.Shell(p.node))
	if err != nil {
		return nil, err
	}

	if text != p.old || pending != "" {
		left = append(left, nodes.InterfacesFile)
	}
	for _, touched := range p.touched() {
		for _, name := range slices.Concat(p.before.Stack(touched), p.all.Stack(touched)) {
			isUsed := p.links.IsUsed(name) || links.IsUsed(name)
			if isUsed && !p.hasSameSettings(p.links.Named(name), links.Named(name)) {
				left = append(left, name)
			}
		}
	}
	slices.Sort(left)
	return slices.Compact(left), nil
}

// hasSameSettings compares what apply can change of a link. The network configuration does not have the addresses that come and go.
func (p *networkPlan) hasSameSettings(a, b nodes.Link) bool {
	configured := func(l nodes.Link) []netip.Prefix {
		return slices.DeleteFunc(slices.SortedFunc(slices.Values(l.Addresses), netip.Prefix.Compare), func(address netip.Prefix) bool {
			return p.before.Holding(address.Addr()) == "" && p.all.Holding(address.Addr()) == ""
		})
	}
	return a.Master == b.Master && a.MTU == b.MTU && a.BondMode == b.BondMode && a.IsVLANAware == b.IsVLANAware &&
		slices.Equal(configured(a), configured(b))
}

// leaveToTimer returns an error that says what the timer is going to do.
func (p *networkPlan) leaveToTimer(err error, advice string) error {
	state := fmt.Sprintf("%s restores its old network within %s, or at its next boot", p.node, nodes.DeadManTime)
	return op.Advise(err, p.node, "%s", thenAdvice(state, advice))
}

func thenAdvice(state, advice string) string {
	if advice == "" {
		return state
	}
	return state + "; " + advice
}
