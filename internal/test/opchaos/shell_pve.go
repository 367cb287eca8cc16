package opchaos

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// options reads the arguments --NAME VALUE.
func options(args []string) map[string]string {
	all := map[string]string{}
	for i, arg := range args {
		if name, is := strings.CutPrefix(arg, "--"); is {
			all[name] = "1"
			if i+1 < len(args) && !strings.HasPrefix(args[i+1], "--") {
				all[name] = args[i+1]
			}
		}
	}
	return all
}

// callAPI plays a request without pveproxy, and waits for its task. The end of its unit also ends the task.
func (s *shell) callAPI(method, path string, params map[string]string) (string, error) {
	if !s.n.pmxcfs {
		return "", exitStatus{255, "ipcc_send_rec[1] failed: Connection refused"}
	}
	by := byQuorate
	if s.unit != nil && s.unit.name == guestsUnit {
		by = byPVEGuests
	}
	data, err := s.answer(s.n, method, path, params, by)
	if err != nil {
		return "", exitStatus{255, err.Error()}
	}
	if t := find(s.tasks, func(t *task) bool { upid, _ := data.(string); return t.upid == upid }); t != nil {
		if s.unit != nil {
			s.unit.task = t
		}
		if s.a.until(t.ended); t.status != "OK" {
			return "", exitStatus{255, t.status}
		}
	}
	text, err := json.Marshal(data)
	return string(text) + "\n", err
}

func (s *shell) pvesh(args []string) (string, error) {
	if args[0] == "--nooutput" {
		args = args[1:]
	}
	method := map[string]string{"get": "GET", "create": "POST", "set": "PUT", "delete": "DELETE"}[args[0]]
	return s.callAPI(method, args[1], options(args[2:]))
}

// guestTool plays qm and pct.
func (s *shell) guestTool(args []string) (string, error) {
	if len(args) < 2 {
		return "", errUnknown
	}
	vmid, _ := strconv.Atoi(args[1]) // no guest has the ID 0
	g := s.guest(vmid)
	switch {
	case g == nil || g.node != s.n:
		return "", exitStatus{2, "Configuration file does not exist"}
	case slices.Contains([]string{"start", "stop", "shutdown"}, args[0]):
		return s.callAPI("POST", fmt.Sprintf("/nodes/localhost/%s/%d/status/%s", g.kind(), vmid, args[0]), options(args[2:]))
	case args[0] != "unlock" && options(args)["onboot"] == "":
		return "", errUnknown
	case !s.quorate(s.n):
		return "", errDenied
	case args[0] == "unlock":
		g.lock = ""
	case g.lock == "":
		g.onBoot = options(args)["onboot"] == "1"
	}
	return "", g.checkLock()
}

// withBackupLock plays flock for the file that vzdump holds while it runs.
func (s *shell) withBackupLock(args []string) (string, error) {
	switch {
	case len(args) < 3 || args[0] != "--nonblock" || args[1] != "/var/run/vzdump.lock":
		return "", errUnknown
	case slices.ContainsFunc(s.tasks, func(t *task) bool { return t.node == s.n && t.kind == "vzdump" && t.worker.runs() }):
		return "", exitStatus{code: 1}
	}
	return s.dispatch(args[2:])
}

// lxcStop plays --name VMID --nokill --nowait.
func (s *shell) lxcStop(args []string) (string, error) {
	vmid, _ := strconv.Atoi(options(args)["name"]) // no guest has the ID 0
	g := s.guest(vmid)
	if g == nil || g.node != s.n || !g.running {
		return "", exitStatus{2, "the container is not running"}
	}
	s.pressPowerButton(g, byQuorate)
	return "", nil
}

func (s *shell) wakeOnLAN(args []string) (string, error) {
	switch {
	case args[0] != "wakeonlan":
		return "", errUnknown
	case !s.shape.wakeOnLAN:
		return "", exitStatus{255, "No wake on LAN MAC address defined"}
	}
	s.powerOn(s.node(args[1]))
	return "", nil
}

func (s *shell) haManager(args []string) (string, error) {
	switch line := strings.Join(args, " "); {
	case strings.HasPrefix(line, "crm-command node-maintenance "):
		if s.shape.version != version8 && s.ha.nodes[s.node(args[3])] == "" {
			return "", exitStatus{255, "cannot " + args[2] + " maintenance mode for node '" + args[3] + "' - not tracked by HA yet"}
		}
		return "", s.queueCommand(s.n, crmCommand{verb: args[2], node: s.node(args[3])})
	case line == "crm-command arm-ha" && s.shape.version == version8:
		return "", exitStatus{255, "unknown command"}
	case line == "crm-command arm-ha":
		return "", s.queueCommand(s.n, crmCommand{verb: "arm"})
	case args[0] == "set":
		return s.callAPI("PUT", "/cluster/ha/resources/"+args[1], options(args[2:]))
	}
	return "", errUnknown
}

func (s *shell) cephTool(args []string) (string, error) {
	if !s.shape.ceph {
		return "", exitStatus{1, "Error initializing cluster client: ObjectNotFound"}
	}
	if slices.Contains(args, "--format") && s.statusRuns() { // status reads the layout for a risk, which no check needs
		return "", exitStatus{1, "the model has no sizes and no CRUSH map"}
	}
	if !s.a.within(5*time.Minute, s.ceph.hasQuorum) {
		return "", errors.New("monclient(hunting): authenticate timed out after 300")
	}
	switch strings.Join(args[:min(2, len(args))], " ") {
	case "osd set", "osd unset":
		s.ceph.setFlag(args[2], args[1] == "set")
		return "", nil
	case "osd set-group", "osd unset-group":
		h := s.ceph.host(s.node(args[3]))
		if h == nil || args[2] != "noout" {
			return "", errUnknown
		}
		h.noout = args[1] == "set-group"
		s.note("OSD flag noout for %s: %t", args[3], h.noout)
		return "", nil
	case "osd down": // an OSD that runs marks itself up again
		for id, h := range s.ceph.hosts {
			if h.up && slices.Contains(args[2:], strconv.Itoa(id)) {
				s.ceph.mark(h, false)
			}
		}
		return "", nil
	case "osd ok-to-stop":
		id, _ := strconv.Atoi(args[2]) // a node has one OSD
		others := slices.Delete(slices.Clone(s.ceph.hosts), id, id+1)
		if count(others, func(h *cephHost) bool { return h.in && !h.up }) > 0 || !s.ceph.serves() {
			return "", exitStatus{16, "Error EBUSY: unsafe to stop osd(s) at this time (128 PGs are or would become offline)"}
		}
		return "", nil
	}
	return "", errUnknown
}

// quorumStatus prints a part of what `pvecm status` prints.
func (s *shell) quorumStatus(args []string) (string, error) {
	if !slices.Equal(args, []string{"status"}) {
		return "", errUnknown
	}
	if !s.quorate(s.n) {
		return "Quorate: No\n", exitStatus{2, ""}
	}
	text := fmt.Sprintf("Quorate: Yes\nExpected votes: %d\nTotal votes: %d\nQuorum: %d\n", len(s.nodes), count(s.nodes, s.n.sees), len(s.nodes)/2+1)
	for _, n := range s.nodes {
		if s.n.sees(n) {
			text += fmt.Sprintf("0x%08x 1 %s\n", n.id, n.name)
		}
	}
	return text, nil
}

// linkStatus plays `corosync-cfgtool -s` for a cluster with one link.
func (s *shell) linkStatus(args []string) (string, error) {
	if !slices.Equal(args, []string{"-s"}) {
		return "", errUnknown
	}

	text := "LINK ID 0 udp\n"
	for _, n := range s.nodes {
		state := "disconnected"
		switch {
		case n == s.n:
			state = "localhost"
		case s.n.sees(n):
			state = "connected"
		}
		text += fmt.Sprintf("\t\tnodeid: %d:\t%s\n", n.id, state)
	}
	return text, nil
}
