package firewall

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// A config is a part of cluster.fw. It does not follow aliases, IP sets or groups.
type config struct {
	options map[string]string // in lower case
	rules   []rule
	hosts   []host
}

// traffic has a macro, or a protocol with a list of ports.
type traffic struct{ macro, proto, ports string }

// A rule accepts or blocks traffic.
type rule struct {
	direction string // in or out
	blocks    bool
	traffic
	peers []string // nil for all
}

func (r rule) peerOption() string {
	if r.direction == "out" {
		return "dest"
	}
	return "source"
}

func (r rule) command(path string) string {
	what := "--macro " + r.macro
	if r.macro == "" {
		what = "--proto " + r.proto + " --dport " + r.ports
	}
	return fmt.Sprintf("pvesh create %s/firewall/rules --type %s --action ACCEPT --enable 1 %s --%s %s",
		path, r.direction, what, r.peerOption(), strings.Join(r.peers, ","))
}

func parseConfig(text string) config {
	c := config{options: map[string]string{"policy_in": "drop", "policy_out": "accept"}}
	section := ""
	for line := range strings.Lines(strings.ToLower(text)) {
		line, _, _ = strings.Cut(line, "#")
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "["):
			section = line
		case section == "[options]":
			name, value, _ := strings.Cut(line, ":")
			c.options[name] = strings.TrimSpace(value)
		case section == "[rules]":
			if r, ok := parseRule(strings.Fields(line)); ok {
				c.rules = append(c.rules, r)
			}
		}
	}
	return c
}

// parseRule reads a line such as "in ping(accept) -source 10.0.0.0/24". In doubt, traffic is blocked: with further
// conditions, a rule that accepts is left out, and one that blocks counts.
func parseRule(words []string) (r rule, ok bool) {
	if len(words) < 2 || len(words)%2 != 0 {
		return r, false
	}

	r.direction = words[0] // that of a disabled rule begins with "|"
	action := words[1]
	if macro, rest, isMacro := strings.Cut(action, "("); isMacro {
		r.macro = macro
		action = strings.TrimSuffix(rest, ")")
	}
	r.blocks = action == "drop" || action == "reject"
	if !r.blocks && action != "accept" {
		return r, false
	}

	for option := range slices.Chunk(words[2:], 2) {
		switch strings.TrimLeft(option[0], "-") {
		case "p", "proto":
			r.proto = option[1]
		case "dport":
			r.ports = option[1]
		case r.peerOption():
			r.peers = strings.Split(option[1], ",")
		case "log":
		default:
			if !r.blocks {
				return r, false
			}
		}
	}
	return r, true
}

func (c config) enabled() bool { return c.options["enable"] == "1" }

// allows reports whether each port of the traffic passes. The first rule that matches decides, else the policy.
func (c config) allows(direction string, t traffic, peer netip.Prefix) bool {
	if !c.enabled() {
		return true
	}
	t = t.withoutMacro(peer)
	for port := range t.eachPort {
		passes := c.options["policy_"+direction] == "accept"
		for _, r := range c.rules {
			if r.direction == direction && r.hasPeer(peer) && r.withoutMacro(peer).includes(t.proto, port) {
				passes = !r.blocks
				break
			}
		}
		if !passes {
			return false
		}
	}
	return true
}

// withoutMacro replaces the macros that the nodes need.
func (t traffic) withoutMacro(peer netip.Prefix) traffic {
	switch macro := strings.ToLower(t.macro); {
	case macro == "ceph":
		return traffic{proto: "tcp", ports: "3300,6789,6800:7300"}
	case macro == "ping" && peer.Addr().Is4():
		return traffic{proto: "icmp"}
	case macro == "ping", t.proto == "icmpv6":
		return traffic{proto: "ipv6-icmp", ports: t.ports}
	}
	return t
}

// eachPort yields the ports of the list. ICMP has the single port 0.
func (t traffic) eachPort(yield func(int) bool) {
	for part := range strings.SplitSeq(cmp.Or(t.ports, "0"), ",") {
		for port, last := portRange(part); port <= last; port++ {
			if !yield(port) {
				return
			}
		}
	}
}

func (t traffic) includes(proto string, port int) bool {
	isOtherProtocol := t.proto != "" && t.proto != proto
	if t.macro != "" || isOtherProtocol {
		return false
	}
	return t.ports == "" || slices.ContainsFunc(strings.Split(t.ports, ","), func(part string) bool {
		first, last := portRange(part)
		return first <= port && port <= last
	})
}

// portRange reads PORT or FIRST:LAST. The range of a name is empty.
func portRange(text string) (first, last int) {
	from, to, _ := strings.Cut(text, ":")
	first, firstErr := strconv.Atoi(from)
	last, lastErr := strconv.Atoi(cmp.Or(to, from))
	if firstErr != nil || lastErr != nil {
		return 0, -1
	}
	return first, last
}

// hasPeer reports whether a rule accepts all of a network, or can block a part of it.
func (r rule) hasPeer(peer netip.Prefix) bool {
	return r.peers == nil || slices.ContainsFunc(r.peers, func(text string) bool {
		own := network(text)
		if r.blocks {
			return !own.IsValid() || own.Overlaps(peer)
		}
		return own.Contains(peer.Addr()) && own.Bits() <= peer.Bits()
	})
}

// network reads an address or a network. Anything else contains no address.
func network(text string) netip.Prefix {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen())
	}
	prefix, _ := netip.ParsePrefix(text)
	return prefix
}
