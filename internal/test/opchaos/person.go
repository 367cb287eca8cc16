package opchaos

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A person does the work of a plan, and after a failure what the manual and the messages say.
type person struct {
	work
	w        *world
	terminal *process // the last command
	wantsOff bool     // from the command until the person switches the nodes on
	typedAt  time.Duration
	proposed string // the list for --leave from the last refusal
	undone   bool   // the shutdown was taken back
}

// offLimit is how long a node may be off with the mains on. It is longer than a shutdown that can no longer be ended.
const offLimit = 12 * time.Minute

// patience is how long the person waits for a command.
const patience = 90 * time.Minute

func (p *person) do(a *activity) {
	switch p.operation {
	case opShutdown:
		p.shutDown(a)
	case opMaintenance:
		p.maintain(a)
	case opRolling:
		p.insist(a, opRolling, "--yes")
	}
}

// start types a command on the node of the plan, or on a workstation if that node is off.
func (p *person) start(args ...string) *process {
	var n *node
	if p.from > 0 && p.w.nodes[p.from-1].api && !p.w.nodes[p.from-1].stopping {
		n = p.w.nodes[p.from-1]
	}
	p.typedAt = p.w.now
	p.terminal = p.w.run(n, nil, args...)
	return p.terminal
}

func (p *person) run(a *activity, args ...string) *process {
	command := p.start(args...)
	if !a.within(patience, command.hasEnded) {
		p.w.violate(violation{check: "hangs", code: args[0], text: fmt.Sprintf("%s still runs after %s", command, patience)})
		command.kill()
	}
	return command
}

// awaitCalm waits until the faults are repaired, and until no operation runs.
func (p *person) awaitCalm(a *activity) {
	w := p.w
	for {
		a.within(patience, func() bool { return w.pendingEvents == 0 && w.isSteady() && !w.operationRuns() })
		if a.sleep(p.pause + time.Minute); w.pendingEvents == 0 {
			return
		}
	}
}

// awaitOtherRuns also waits for the start after a shutdown, which has the cluster lock.
func (p *person) awaitOtherRuns(a *activity) {
	a.within(patience, func() bool {
		return !slices.ContainsFunc(p.w.processes, func(other *process) bool { return !other.ended })
	})
}

func (p *person) shutDown(a *activity) {
	w := p.w
	args := []string{opShutdown, "--yes"}
	if p.within > 0 {
		args = append(args, "--within", p.within.String())
	}
	p.wantsOff = true
	command := p.run(a, args...)
	a.sleep(p.pause)
	if command.exit != 0 && !p.undone && !p.takesBack && w.hasQuorum() && w.wantsOff {
		command = p.run(a, args...)
	}
	if p.undone {
		return
	}
	allOff := func() bool { return !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.powered }) }
	if command.exit == 0 && a.within(10*time.Minute, allOff) || allOff() {
		a.sleep(p.pause)
		p.switchOn(a)
		return
	}
	if a.until(w.ups.mains); w.wantsOff {
		p.undo(a)
	} else {
		p.switchOn(a)
	}
}

// undo takes a shutdown back, and switches the nodes on that have gone off.
func (p *person) undo(a *activity) {
	p.undone = true
	for range 3 {
		command := p.start(opShutdown, "--undo")
		a.within(3*time.Minute, command.hasEnded)
		a.sleep(2 * time.Minute)
		p.switchOn(a)
		if a.within(patience, command.hasEnded); command.exit == 0 || command.exit == exitProblem {
			return
		}
		a.until(p.w.ups.mains)
	}
}

func (p *person) switchOn(a *activity) {
	w := p.w
	a.within(15*time.Minute, func() bool { return !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.stopping }) })
	a.until(w.ups.mains)
	for _, n := range w.nodes {
		w.powerOn(n)
	}
	w.upsNodeLost = false
	p.wantsOff = false
}

// watchPower switches nodes on that stay off although the mains are on, and although nobody has asked for that.
func (p *person) watchPower(a *activity) {
	w := p.w
	isOff := func(n *node) bool { return !n.powered && !n.broken }
	stuck := func() bool { return w.ups.mains() && !p.wantsOff && slices.ContainsFunc(w.nodes, isOff) }
	for {
		a.until(stuck)
		if !a.within(offLimit, func() bool { return !stuck() }) {
			n := find(w.nodes, isOff)
			w.waitedForPerson = true
			w.violate(w.staysOff(n, fmt.Sprintf("%s is off for %s", n.name, offLimit)))
			w.powerReturned()
			p.switchOn(a)
		}
	}
}

func (p *person) maintain(a *activity) {
	w := p.w
	n := w.nodes[p.node-1]
	enabled := p.insist(a, opMaintenance, "enable", n.name)
	if enabled && !w.wantsOff && w.ups.mains() && w.isSteady() {
		w.halt(n, true, byPerson)
	}
	p.awaitCalm(a)
	args := []string{opMaintenance, "disable", n.name}
	if !n.powered {
		args = append(args, "--force")
	}
	for try := 0; try < 3 && p.run(a, args...).exit != 0; try++ {
		p.awaitCalm(a)
	}
}

// insist runs a command until it succeeds, three times at most. Then it takes back what the last message names.
func (p *person) insist(a *activity, args ...string) (succeeded bool) {
	var advice string
	for try := 1; try <= 3; try++ {
		command := p.run(a, slices.Concat(args, p.riskFlags())...)
		if command.exit == 0 {
			return true
		}
		if strings.Contains(command.output, "use --wait to wait for it") {
			p.awaitOtherRuns(a)
		}
		p.awaitCalm(a)
		output := command.output + p.w.lastResult
		p.startNamedGuest(a, command.output)
		if found := leaveAdvice.FindStringSubmatch(command.output); found != nil {
			p.proposed = found[1]
		}
		if adviceCommand.MatchString(output) {
			advice = output
		}
		if p.takesBack && advice != "" || p.obstacle != "" {
			break
		}
	}
	p.follow(a, advice)
	return false
}

// leaveAdvice matches the list that a refusal proposes.
var leaveAdvice = regexp.MustCompile(`use --leave ([\d,]+)`)

// startAdvice matches the advice after a migration that has left a guest off.
var startAdvice = regexp.MustCompile("runs on no other node, then run `(?:qm|pct) start (\\d+)` on (\\w+)")

// startNamedGuest starts the guest that a message names, on the node that it names.
func (p *person) startNamedGuest(a *activity, message string) {
	found := startAdvice.FindStringSubmatch(message)
	if found == nil || p.w.wantsOff {
		return
	}
	for _, g := range p.w.guests {
		if fmt.Sprint(g.vmid) == found[1] && g.node.name == found[2] && g.node.api && !g.running {
			p.w.note("the person starts %s", g.sid())
			p.w.startGuest(g, byPerson)
			a.sleep(time.Minute)
		}
	}
}

// riskFlags accept local disks, and leave the guests that cannot move.
func (p *person) riskFlags() []string {
	flags := []string{"--accept", "local-disks"}
	if p.proposed != "" {
		return append(flags, "--leave", p.proposed)
	}

	var vmids []string
	for _, g := range p.w.guests {
		if g.passthrough || g.pinned || g.large {
			vmids = append(vmids, fmt.Sprint(g.vmid))
		}
	}
	if p.knowsLeave && vmids != nil {
		flags = append(flags, "--leave", strings.Join(vmids, ","))
	}
	return flags
}

// adviceCommand matches the commands in a message that take something back.
var adviceCommand = regexp.MustCompile("`(quorate maintenance disable \\w+|ceph osd unset noout)[^`]*`")

func (p *person) follow(a *activity, message string) {
	var done []string
	for _, found := range adviceCommand.FindAllStringSubmatch(message, -1) {
		if slices.Contains(done, found[1]) {
			continue
		}
		done = append(done, found[1])
		words := strings.Fields(found[1])
		if words[0] == "ceph" {
			p.w.note("the person runs %s", found[0])
			p.w.ceph.setFlag("noout", false)
			continue
		}
		if !p.w.node(words[3]).powered {
			words = append(words, "--force")
		}
		p.run(a, words[1:]...)
	}
}
