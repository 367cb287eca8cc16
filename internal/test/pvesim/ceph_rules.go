package pvesim

import (
	"fmt"
	"slices"
	"strings"
)

// A crushRule puts each copy into another bucket of a type.
type crushRule struct {
	name, root, domain, class string
	erasure                   bool
}

// ruleID returns the ID of a rule, or -1.
func (s *cephState) ruleID(name string) int {
	return slices.IndexFunc(s.rules, func(r crushRule) bool { return r.name == name })
}

// addRule keeps a rule that has the name already, whatever it does.
func (s *cephState) addRule(r crushRule, exit int) {
	known := slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return o.class == r.class })
	refuseIf(r.class != "" && !known, exit, "Error EINVAL: device class %s does not exist", r.class)
	if s.ruleID(r.name) < 0 {
		s.rules = append(s.rules, r)
	}
}

func cephCreateRule(s *shell) {
	s.c.ceph.addRule(crushRule{name: s.args[1], root: s.args[2], domain: s.args[3], class: s.args[4]}, 22)
}

// steps returns the steps as `ceph osd crush rule dump` has them (add_simple_rule in CrushWrapper).
func (r crushRule) steps() list {
	var steps list
	if r.erasure {
		steps = list{obj{"op": "set_chooseleaf_tries", "num": 5}, obj{"op": "set_choose_tries", "num": 100}}
	}

	op := choose(r.domain == "osd", "choose_", "chooseleaf_") + choose(r.erasure, "indep", "firstn")
	item := strings.TrimSuffix(r.root+"~"+r.class, "~")
	return append(steps, obj{"op": "take", "item": -1, "item_name": item}, obj{"op": op, "num": 0, "type": r.domain}, obj{"op": "emit"})
}

// cephCrush returns the hosts and the rules of the CRUSH map, as `crushtool -d` prints them.
func cephCrush(q *call, s *cephState) any {
	text := "# buckets\n"
	for _, n := range q.c.nodes {
		if slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return o.n == n }) {
			text += "host " + n.name + " {\n\talg straw2\n}\n"
		}
	}

	text += "\n# rules\n"
	for id, r := range s.rules {
		take := r.root + choose(r.class == "", "", " class "+r.class)
		step := choose(r.domain == "osd", "choose ", "chooseleaf ") + choose(r.erasure, "indep", "firstn")
		text += fmt.Sprintf("rule %s {\n\tid %d\n\ttype %s\n\tstep take %s\n\tstep %s 0 type %s\n\tstep emit\n}\n",
			r.name, id, choose(r.erasure, "erasure", "replicated"), take, step, r.domain)
	}
	return text
}

// FollowCrush takes over the device classes and the names of the rules from Options.AskCeph, after a test has changed them there.
func (c *Cluster) FollowCrush() error { return c.attempt(c.followCrush) }

func (c *Cluster) followCrush() {
	var real struct {
		Devices []struct {
			ID    int
			Class string
		}
		Rules []struct {
			ID   int    `json:"rule_id"`
			Name string `json:"rule_name"`
		}
	}
	c.askCeph("osd crush dump", &real)

	s := c.ceph
	for _, d := range real.Devices {
		if o := s.osd(d.ID); o != nil && d.Class != "" {
			o.class = d.Class
		}
	}
	for _, r := range real.Rules {
		for len(s.rules) <= r.ID {
			s.rules = append(s.rules, crushRule{root: "default", domain: "host"})
		}
		s.rules[r.ID].name = r.Name
	}
}
