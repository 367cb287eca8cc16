package opchaos

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// A violation is a promise that was broken.
type violation struct {
	check, code string
	text        string
	guest       *guest // may be nil
	node        *node  // may be nil
	by          actor
	line        int // of the diary
}

func (v violation) sort() string { return v.check + ": " + v.code }

// violate records a violation, unless an exemption applies now.
func (w *world) violate(v violation) {
	if e := w.exemption(v); e != nil {
		w.exempted[e.name]++
		return
	}
	if !slices.ContainsFunc(w.violations, func(o violation) bool { return o.sort() == v.sort() }) {
		w.note("VIOLATION %s: %s", v.sort(), v.text)
		v.line = len(w.diary)
		w.violations = append(w.violations, v)
	}
}

func (w *world) counts(v violation) bool { return w.exemption(v) == nil }

// leftovers are the violations if the sequence ends now, without those of guests that are off.
func (w *world) leftovers() []violation {
	var all []violation
	for _, n := range w.nodes {
		if !n.api && !n.broken {
			all = append(all, w.staysOff(n, n.name+" is off"))
		}
	}
	if !w.hasQuorum() {
		return all
	}
	return slices.Concat(all, w.leftInCluster(), w.leftOnNodes())
}

// staysOff is the violation of a node that is off with the mains on.
func (w *world) staysOff(n *node, text string) violation {
	v := violation{check: "off with mains on", code: "node", node: n, text: text}
	if w.upsNodeLost && w.ups.primary.api {
		v.code = "the UPS node is back"
	}
	return v
}

// ownMaintenanceFile exists while a node is in maintenance mode without HA.
const ownMaintenanceFile = etcPVE + "/priv/quorate-without-ha.json"

func (w *world) leftInCluster() (all []violation) {
	left := func(v violation) {
		v.check = "left"
		all = append(all, v)
	}
	for _, flag := range slices.Sorted(maps.Keys(w.ceph.flags)) {
		if flag != "noout" || !w.shape.noout {
			left(violation{code: "OSD flag", text: flag})
		}
	}
	for _, h := range w.ceph.hosts {
		if h.noout {
			left(violation{code: "OSD flag", text: "noout for " + h.node.name})
		}
	}
	if w.shape.noout && !w.ceph.flags["noout"] {
		left(violation{code: "noout of the administrator is removed"})
	}
	if w.ha.disarm != "" {
		left(violation{code: "HA is disarmed"})
	}
	for _, n := range w.nodes {
		if w.ha.maintenance[n] || n.api && w.ha.nodes[n] == "maintenance" {
			left(violation{code: "maintenance mode", node: n, text: n.name})
		}
	}
	if text, isThere := w.cfs.files[ownMaintenanceFile]; isThere {
		left(violation{code: "maintenance mode", text: text})
	}
	for _, dir := range slices.Sorted(maps.Keys(w.cfs.locks)) {
		if strings.Contains(dir, "quorate") && w.now-w.cfs.locks[dir].renewed <= lockTimeout {
			left(violation{code: "cluster lock", text: dir})
		}
	}
	for _, g := range w.guests {
		if g.haState != g.firstHAState() {
			left(violation{code: "requested HA state", guest: g, text: g.sid() + " is " + g.haState})
		}
		if g.onBoot != w.shape.guests[g.vmid-firstVMID].onBoot && g.node.api {
			left(violation{code: "onboot is changed", guest: g, text: g.sid()})
		}
		busy := slices.ContainsFunc(w.tasks, func(t *task) bool { return t.id == fmt.Sprint(g.vmid) && t.worker.runs() })
		if g.lock != "" && g.node.api && !busy {
			code := "lock " + g.lock
			if g.lock == "backup" && g.lockRemains {
				code += " after a restart of pmxcfs"
			}
			left(violation{code: code, guest: g, text: g.sid()})
		}
	}
	return all
}

func (w *world) leftOnNodes() (all []violation) {
	for _, n := range w.nodes {
		if !n.api {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(n.stopped)) {
			all = append(all, violation{check: "left", code: "stopped service", node: n, text: name + " on " + n.name})
		}
		for _, file := range slices.Sorted(maps.Keys(n.files)) {
			if dir := path.Dir(file); dir == wantsDir || dir == unitDir+"/"+guestsUnit+".d" {
				all = append(all, violation{check: "left", code: "change of the next boot", node: n, text: file + " on " + n.name})
			}
		}
	}
	for _, p := range w.running() {
		all = append(all, violation{check: "left", code: "process", node: p.node, text: p.String() + " " + strings.Join(p.args, " ")})
	}
	return all
}
