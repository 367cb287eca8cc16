package pvesim

import (
	"regexp"
	"time"
)

// drillCommands are those that only drills send.
func drillCommands() (all []command) {
	const writer = `/usr/bin/python3 -I - quorate-drill-writer `
	for _, c := range []struct {
		pattern string
		run     func(*shell) string
	}{
		{writer + `start ([0-9a-f]{16}) (.+)`, startWriter},
		{writer + `tell ([0-9a-f]{16}) (write|load|finish|abort)`, tellWriter},
		{`nft --check -f -`, checkDisconnect},
		{`nft delete table (?:inet|bridge) quorate_drill_all`, reconnect},
		{`pgrep --uid 0 --ns 1 --nslist pid --full \^/usr/bin/kvm -id (\d+) `, findQEMU},
		{`pkill --uid 0 --ns 1 --nslist pid --full \^/usr/bin/kvm -id (\d+) `, endQEMU},
		{`qm unlock (\d+)`, unlockVM},
		{`rbd diff --format json ([^/]+)/(\S+)`, viaCeph(rbdDiff)},
		{`rbd import-diff --no-progress - ([^/]+)/(\S+)`, viaCeph(rbdImportDiff)},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), c.run})
	}
	return all
}

// disconnectRules are the rules that drop all packets, with the seconds after which they expire.
var disconnectRules = regexp.MustCompile(`^table inet quorate_drill_all \{\n\tset blocked \{ type nf_proto; timeout (\d+)s;`)

func checkDisconnect(s *shell) string {
	refuseIf(!disconnectRules.MatchString(s.stdin), 1, "these firewall rules are not simulated: %s", s.stdin)
	return ""
}

// disconnect cuts the node off from all networks, if the input has the rules for that.
func (s *shell) disconnect() bool {
	m := disconnectRules.FindStringSubmatch(s.stdin)
	if m == nil {
		return false
	}
	n, booted := s.node, s.booted
	n.disconnected = true
	n.c.later(time.Duration(numberOr(m[1], 0))*time.Second, func() {
		if n.booted.Equal(booted) {
			n.disconnected = false
		}
	})
	return true
}

func reconnect(s *shell) string {
	s.disconnected = false
	return ""
}

func findQEMU(s *shell) string {
	p := s.c.running[numberOr(s.args[1], 0)]
	return s.end(choose(p != nil && p.node == s.node, "4711\n", ""), bit(p == nil || p.node != s.node), "")
}

func endQEMU(s *shell) string {
	vmid := numberOr(s.args[1], 0)
	if p := s.c.running[vmid]; p == nil || p.node != s.node {
		return s.end("", 1, "")
	}
	delete(s.c.running, vmid)
	return ""
}

func unlockVM(s *shell) string {
	g := s.view().guests[numberOr(s.args[1], 0)]
	refuseIf(g == nil || g.node != s.node, 2, "Configuration file 'nodes/%s/qemu-server/%s.conf' does not exist", s.name, s.args[1])
	s.needCFS()
	g.change("lock", "")
	return ""
}

// rbdDiff lists the extents of an image that have data. Only drills write to images, always at the same place.
func rbdDiff(s *shell) string {
	if s.rbdImage(s.args[1], s.args[2]).written[s.args[2]] == "" {
		return "[]\n"
	}
	return `[{"offset":1048576,"length":1048576,"exists":"true"}]` + "\n"
}
