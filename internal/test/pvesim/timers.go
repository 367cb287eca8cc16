package pvesim

import (
	"path"
	"regexp"
	"strings"
	"time"
)

// A timer is what systemd-run --on-active makes: a transient timer, and a service of the same name.
type timer struct {
	delay    time.Duration
	script   string
	collects bool // systemd unloads the service also if it fails
}

// runLater is systemd-run. A unit that fails stays loaded and blocks the next one of its name, unless it has --collect.
func runLater(s *shell) {
	name := s.args[2]
	refuseIf(s.units[name] != nil || s.units[name+".timer"] != nil, 1, "Failed to start transient timer unit: %s.timer was already loaded", name)
	s.startTimer(name, &timer{delay: time.Duration(numberOr(s.args[3], 0)) * time.Second, script: s.args[4], collects: s.args[1] != ""})
}

// startTimer starts a timer, or starts it again. systemd unloads it when it has fired and its service has ended.
func (n *node) startTimer(name string, t *timer) {
	u := &unit{transient: true, timer: t}
	n.units[name+".timer"] = u
	n.c.later(t.delay, func() {
		if n.units[name+".timer"] == u && n.up {
			n.runService(name, t)
			delete(n.units, name+".timer")
		}
	})
}

func (n *node) runService(name string, t *timer) {
	if !n.runScript(t.script) && !t.collects {
		n.units[name] = &unit{transient: true, failed: true}
	}
}

// startTransient restarts a transient timer, or starts its service before the time. It returns false for any other unit.
func (n *node) startTransient(unit string) bool {
	name, isTimer := strings.CutSuffix(unit, ".timer")
	u := n.units[name+".timer"]
	switch {
	case u == nil || u.timer == nil:
		return false
	case isTimer:
		n.startTimer(name, u.timer)
	default:
		n.c.later(time.Second, func() {
			if n.units[name+".timer"] == u && n.up {
				n.runService(name, u.timer)
			}
		})
	}
	return true
}

// runScript runs a line of sh that has only the operators ";", "&&" and "!". It returns whether the line ends with the status 0.
func (n *node) runScript(script string) (succeeded bool) {
	for list := range strings.SplitSeq(script, "; ") {
		for command := range strings.SplitSeq(list, " && ") {
			command, negated := strings.CutPrefix(command, "! ")
			if succeeded = (n.runLocal(command).exit == 0) != negated; !succeeded {
				break
			}
		}
	}
	return succeeded
}

var startPreRE = regexp.MustCompile(`(?m)^ExecStartPre=-?/bin/sh -c '(.*)'$`)

// runDropIns runs what the drop-ins of a service add before its command.
func (n *node) runDropIns(service string) {
	for _, name := range sortedKeys(n.files) {
		if fits, _ := path.Match(unitFile(service)+".d/*.conf", name); fits {
			for _, m := range startPreRE.FindAllStringSubmatch(n.files[name].content, -1) {
				n.runScript(m[1])
			}
		}
	}
}
