package opchaos

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A unit is a service of systemd that is made from its files. The daemons of Proxmox VE are not such units, except pve-guests.
type unit struct {
	name     string
	settings unitSettings
	state    string
	main     *activity
	process  *process // that it runs now; may be nil
	task     *task    // for which it waits now; may be nil
}

// States of a unit.
const (
	inactive     = "inactive"
	activating   = "activating"
	active       = "active"
	deactivating = "deactivating"
	failed       = "failed"
)

const (
	unitDir    = "/etc/systemd/system"
	wantsDir   = unitDir + "/multi-user.target.wants"
	guestsUnit = "pve-guests.service"
)

// guestsUnitText has the settings of pve-guests that matter here.
const guestsUnitText = `Type=oneshot
RemainAfterExit=yes
ExecStart=pvesh create /nodes/localhost/startall
ExecStop=pvesh create /nodes/localhost/stopall
`

// unitSettings are the values of each key.
type unitSettings map[string][]string

func (u unitSettings) last(key string) string {
	if len(u[key]) == 0 {
		return ""
	}
	return u[key][len(u[key])-1]
}

func (u unitSettings) units(key string) []string { return strings.Fields(strings.Join(u[key], " ")) }

func (u unitSettings) seconds(key string, otherwise time.Duration) time.Duration {
	if n, err := strconv.Atoi(strings.TrimSuffix(u.last(key), "s")); err == nil {
		return time.Duration(n) * time.Second
	}
	return otherwise
}

// loadUnit reads the file of a unit and its drop-ins. It returns nil if there is no file.
func (n *node) loadUnit(name string) unitSettings {
	text := cmp.Or(n.files[unitDir+"/"+name], n.files["/run/systemd/system/"+name])
	if name == guestsUnit {
		text = guestsUnitText
	}
	if text == "" {
		return nil
	}
	for _, file := range slices.Sorted(maps.Keys(n.files)) {
		if path.Dir(file) == unitDir+"/"+name+".d" && path.Ext(file) == ".conf" {
			text += "\n" + n.files[file]
		}
	}
	settings := unitSettings{}
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		key, value, is := strings.Cut(strings.TrimSpace(line), "=")
		switch {
		case !is || strings.HasPrefix(key, "#"):
		case value == "":
			delete(settings, key)
		default:
			settings[key] = append(settings[key], value)
		}
	}
	return settings
}

func (w *world) startEnabledUnits(n *node) {
	for _, file := range slices.Sorted(maps.Keys(n.files)) {
		if path.Dir(file) == wantsDir {
			w.startUnit(n, path.Base(file))
		}
	}
	w.startUnit(n, guestsUnit)
}

func (u *unit) runs() bool { return u != nil && u.state != inactive && u.state != failed }

// startUnit starts a unit, and those that it wants. It returns nil if the unit has no file.
func (w *world) startUnit(n *node, name string) *unit {
	if u := n.units[name]; u.runs() {
		return u
	}
	u := &unit{name: name, settings: n.loadUnit(name), state: activating}
	if u.settings == nil {
		return nil
	}
	n.units[name] = u
	u.main = w.spawn(n, func(a *activity) {
		for _, wanted := range u.settings.units("Wants") {
			w.startUnit(n, wanted)
		}
		a.sleep(time.Second)
		a.until(func() bool { return !n.startsLater(u) })
		(&shell{world: w, a: a, n: n, unit: u}).runUnit()
	})
	return u
}

// isAfter reports whether a unit starts after another one, and stops before it.
func (u *unit) isAfter(o *unit) bool {
	return slices.Contains(u.settings.units("After"), o.name) || slices.Contains(o.settings.units("Before"), u.name)
}

func (n *node) startsLater(u *unit) bool {
	for _, o := range n.units {
		if o.state == activating && u.isAfter(o) {
			return true
		}
	}
	return false
}

func (s *shell) runUnit() {
	u := s.unit
	for _, condition := range u.settings["ConditionPathExists"] {
		if name, not := strings.CutPrefix(condition, "!"); s.exists(name) == not {
			u.state = inactive
			return
		}
	}
	for starts := 1; ; starts++ {
		if u.settings.last("Type") != "oneshot" {
			u.state = active
		}
		ok := s.runLines("ExecStartPre") && s.runLines("ExecStart")
		if ok && u.settings.last("RemainAfterExit") == "yes" {
			u.state = active
			return
		}
		s.runLines("ExecStopPost")
		limit, _ := strconv.Atoi(u.settings.last("StartLimitBurst")) // without one, there is none here
		switch {
		case ok:
			u.state = inactive
			return
		case u.settings.last("Restart") != "on-failure" || starts == limit:
			u.state = failed
			for _, next := range u.settings.units("OnFailure") {
				s.startUnit(s.n, next)
			}
			return
		}
		u.state = activating
		s.a.sleep(u.settings.seconds("RestartSec", time.Second))
	}
}

var unitWord = regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)

// runLines runs the commands of a key until one fails.
func (s *shell) runLines(key string) (ok bool) {
	for _, line := range s.unit.settings[key] {
		line, mayFail := strings.CutPrefix(line, "-")
		argv := unitWord.FindAllString(line, -1)
		for i, word := range argv {
			if word[0] == '\'' || word[0] == '"' {
				argv[i] = word[1 : len(word)-1]
			}
		}
		if _, status := s.execute(argv); status.code != 0 && !mayFail {
			return false
		}
	}
	return true
}

// stopUnit stops a unit in the background. One that is still starting gets no ExecStop.
func (w *world) stopUnit(n *node, u *unit) {
	if !u.runs() || u.state == deactivating {
		return
	}
	started := u.state == active
	u.state = deactivating
	u.main.kill()
	u.main = w.spawn(n, func(a *activity) {
		if u.task != nil {
			w.cancelTask(u.task)
		}
		p := u.process
		if started {
			(&shell{world: w, a: a, n: n, unit: u}).runLines("ExecStop")
		}
		if p != nil {
			p.signal(errTerminated)
			a.within(u.settings.seconds("TimeoutStopSec", 90*time.Second), p.hasEnded)
			p.kill()
		}
		u.state = inactive
	})
}

// stopUnits stops all units in their order, and the processes outside of them.
func (w *world) stopUnits(a *activity, n *node) {
	for _, p := range w.processes {
		if p.node == n && p.unit == nil {
			p.signal(errTerminated)
		}
	}
	a.until(func() bool {
		all := slices.SortedFunc(maps.Values(n.units), func(a, b *unit) int { return strings.Compare(a.name, b.name) })
		for _, u := range all {
			if !slices.ContainsFunc(all, func(o *unit) bool { return o.runs() && o.isAfter(u) }) {
				w.stopUnit(n, u)
			}
		}
		return !slices.ContainsFunc(all, (*unit).runs)
	})
}

// daemons are the services that the model has without a file.
func daemons() []string {
	return []string{"pve-ha-crm", "pve-ha-lrm", "pvestatd", "pvescheduler", "watchdog-mux", "pveproxy", "pvedaemon"}
}

func (s *shell) systemctl(args []string) (string, error) {
	words := operands(args)
	switch words[0] {
	case "daemon-reload", "reset-failed":
		return "", nil
	case "poweroff", "reboot":
		s.halt(s.n, words[0] == "reboot", byQuorate)
		return "", nil
	case "is-system-running":
		return s.systemState()
	}
	var blocks []string
	for _, name := range words[1:] {
		out, err := s.control(words[0], strings.TrimSuffix(name, ".service"), !slices.Contains(args, "--no-block"))
		if err != nil {
			return out, err
		}
		blocks = append(blocks, out)
	}
	return strings.Join(blocks, "\n"), nil
}

func (s *shell) systemState() (string, error) {
	switch u := s.n.units[guestsUnit]; {
	case s.n.stopping:
		return "stopping\n", exitStatus{code: 1}
	case u == nil || u.state == activating:
		return "starting\n", exitStatus{code: 1}
	}
	return "running\n", nil
}

func (s *shell) stateOf(name string) string {
	if u := s.n.units[name+".service"]; u != nil {
		return u.state
	}
	if slices.Contains(daemons(), name) && s.n.api && !s.n.stopped[name] {
		return active
	}
	return inactive
}

// control plays a command of systemctl for one service.
func (s *shell) control(verb, name string, block bool) (string, error) {
	n, file := s.n, name+".service"
	switch verb {
	case "show":
		return "ActiveState=" + s.stateOf(name) + "\nUnitFileState=enabled\n", nil
	case "is-active":
		if state := s.stateOf(name); state != active {
			return state + "\n", exitStatus{code: 3}
		}
		return active + "\n", nil
	case "enable":
		return "", s.writeFile(n, wantsDir+"/"+file, "")
	case "disable":
		delete(n.files, wantsDir+"/"+file)
		return "", nil
	case "kill":
		if name != "pve-ha-lrm" {
			break
		}
		if n.lrm != nil {
			n.lrm.kill()
		}
		n.stopped[name] = true
		return "", nil
	case "stop":
		s.stopService(name, block)
		return "", nil
	case "start":
		return "", s.startService(name, block)
	}
	return "", errUnknown
}

func (s *shell) stopService(name string, block bool) {
	n := s.n
	stop := s.spawn(n, func(a *activity) {
		switch u := n.units[name+".service"]; {
		case name == "pve-ha-lrm":
			s.stopLRM(a, n, "")
		case name == "pve-ha-crm":
			s.stopCRM(a, n)
		case u != nil:
			s.stopUnit(n, u)
			a.until(func() bool { return !u.runs() })
		}
		if slices.Contains(daemons(), name) {
			n.stopped[name] = true
		}
	})
	if block {
		s.a.until(func() bool { return !stop.runs() })
	}
}

func (s *shell) startService(name string, block bool) error {
	n := s.n
	if n.stopping {
		return exitStatus{1, "Failed to start " + name + ": Transaction is destructive."}
	}
	if !slices.Contains(daemons(), name) {
		u := s.startUnit(n, name+".service")
		if u == nil {
			return exitStatus{5, "Unit " + name + ".service not found."}
		}
		s.a.until(func() bool { return !block || u.state != activating })
		return nil
	}
	start := s.spawn(n, func(a *activity) {
		a.until(func() bool { return n.api })
		if name == "pve-ha-lrm" { // it waits for a stop that has begun
			a.until(func() bool { return !n.lrm.stop || !n.lrm.runs() })
			s.startLRM(n)
		}
		if name == "pve-ha-lrm" || name == "pve-ha-crm" {
			a.until(func() bool { return !n.crm.stop || !n.crm.runs() })
			s.startCRM(n)
			delete(n.stopped, "pve-ha-crm")
		}
		delete(n.stopped, name)
	})
	s.a.until(func() bool { return !block || !start.runs() })
	return nil
}
