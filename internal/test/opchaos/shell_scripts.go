package opchaos

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// script plays bash and sh with the few scripts of the product. Each is recognised by its beginning.
func (s *shell) script(args []string) (string, error) {
	switch {
	case len(args) == 1 && args[0] == shutdownScript:
		text, err := s.readFile(s.n, shutdownScript)
		if err == nil {
			s.shutdownScript(text)
		}
		return "", err
	case len(args) < 2:
	case args[len(args)-1] == "find-exporter":
		return s.findExporter()
	case strings.HasPrefix(args[1], `for p in "$@"; do if test -e`):
		var out string
		for _, name := range args[3:] {
			if s.exists(name) {
				out += "yes\n"
			} else {
				out += "no\n"
			}
		}
		return out, nil
	case strings.HasPrefix(args[1], "types=ceph,"): // for the network mounts; only the flush stops pvestatd
		if s.shape.ceph || args[2] != "flush" {
			return "", nil
		}
		return s.systemctl([]string{"stop", "pvestatd"})
	}
	return "", errUnknown
}

// Files of a shutdown that its script reads.
const (
	shutdownScript = "/var/lib/quorate/shutdown.sh"
	shutdownDropIn = unitDir + "/" + guestsUnit + ".d/quorate.conf"
	requestFile    = "/run/quorate-shutdown/request.json"
	workerFile     = "/run/quorate-shutdown/worker.json"
	nodeState      = "/var/lib/quorate/shutdown.json"
	shutdownState  = etcPVE + "/priv/quorate-shutdown.json"
)

// scriptCommand matches the lines of the script that depend on the cluster. Those with an indent restore its settings.
var scriptCommand = regexp.MustCompile(`(?m)^( *)((?:systemctl start|pvesh|unfreeze|retry_ha|ha-manager|timeout \d+ ceph|rm -f) .*|await_ceph)$`)

// scriptMark matches the text and the file by which the script tells late nodes that the settings are restored.
var scriptMark = regexp.MustCompile(`echo (\S+) > (\S+)`)

// shutdownScript plays the loops of the script that the unit of a shutdown runs, and runs its commands.
func (s *shell) shutdownScript(text string) {
	for failures := 0; failures < 3; s.a.sleep(10 * time.Second) {
		_, status := s.execute([]string{"quorate", "shutdown", "--resume"})
		if status.code == 0 || status.code == exitProblem {
			return
		}
		if status.code == exitNotFound {
			break
		}
		failures += bit(status.code != exitInterrupted)
	}
	s.note("%s: the script starts the cluster without quorate", s.n.name)
	if !s.awaitTurn() {
		return
	}
	if strings.Contains(text, "ceph pg stat") {
		s.a.sleep(45 * time.Second)
	}
	mark := scriptMark.FindStringSubmatch(text)
	restores := func() bool {
		state, err := s.readFile(s.n, shutdownState)
		restored, _ := s.readFile(s.n, mark[2])
		onNode := s.exists(nodeState) && restored != mark[1]
		return (err == nil || onNode) && !strings.Contains(state, `"late":true`)
	}
	lines := scriptCommand.FindAllStringSubmatch(text, -1)
	first := slices.IndexFunc(lines, func(line []string) bool { return line[1] != "" })
	for i, restore := 0, false; i < len(lines); i++ {
		if i == first {
			for try := 0; try < 30 && s.queuedStops() != ""; try++ {
				s.a.sleep(10 * time.Second)
				if !s.awaitTurn() {
					return
				}
			}
			restore = restores()
		}
		if restore && lines[i][2] == "rm -f "+shutdownState && slices.ContainsFunc(s.nodes, func(n *node) bool { return !s.n.sees(n) }) {
			_ = s.writeFile(s.n, mark[2], mark[1]) // the script continues
		}
		if lines[i][2] == "await_ceph" {
			s.a.within(250*time.Second, s.ceph.serves)
			if !s.awaitTurn() {
				return
			}
		} else if sids, is := strings.CutPrefix(lines[i][2], "retry_ha "); is {
			s.retryHA(strings.Fields(sids))
		} else if lines[i][1] == "" || restore {
			s.execute(strings.Fields(lines[i][2]))
		}
	}
}

// awaitTurn reports whether the node still has to start its guests.
func (s *shell) awaitTurn() bool {
	for ; s.exists(shutdownDropIn); s.a.sleep(5 * time.Second) {
		worked, has := s.n.written[workerFile]
		if s.quorate(s.n) && !strings.Contains(s.n.files[requestFile], `"off":true`) && !(has && s.now-worked < time.Minute) {
			return true
		}
	}
	return false
}

// retryHA plays the function retry_ha of the script.
func (s *shell) retryHA(sids []string) {
	var failed []*guest
	for _, g := range s.guests {
		if v := s.ha.services[g]; v != nil && v.state == "error" && s.ha.disarm == "" && slices.Contains(sids, g.sid()) {
			failed = append(failed, g)
		}
	}
	request := func(g *guest, state string) bool {
		_, err := s.haManager([]string{"set", g.sid(), "--state", state})
		return err == nil
	}
	for _, g := range failed {
		if g.haState != "started" || !request(g, "disabled") {
			continue
		}
		for range 30 {
			s.a.sleep(10 * time.Second)
			if request(g, "started") {
				break
			}
		}
	}
}

// unfreeze plays the function of the script.
func (s *shell) unfreeze(n *node) error {
	if s.n.sees(n) || s.ha.lrms[n].mode != "restart" {
		return nil
	}
	return s.writeFile(s.n, etcPVE+"/nodes/"+n.name+"/lrm_status", `{"mode":"shutdown"}`)
}
