package firewall

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// A config holds the options and rules of a firewall file such as cluster.fw. Aliases, IP sets and security groups are not resolved.
type config struct {
	options map[string]string // names and values are in lower case
	rules   []rule
	hosts   []host // the host.fw of each node
}

// traffic is what a rule matches: either a macro such as Ping, or a protocol with a list of ports.
type traffic struct{ macro, proto, ports string }

// A rule accepts or blocks traffic.
type rule struct {
	direction string // in or out
	blocks    bool
	traffic
	peers []string // the addresses or networks of the other side; nil for any
}

// peerOption returns the name of the rule option that has the addresses of the other side.
func (r rule) peerOption() string {
	if r.direction == "out" {
		return "dest"
	}
	return "source"
}

// command returns the pvesh command that creates the rule, as an ACCEPT rule, in the firewall at this API path.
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

// parseRule parses a line such as "in ping(accept) -source 10.0.0.0/24". A rule can have options that are not understood here.
// parseRule then assumes the worse case, in which traffic is blocked: it drops an accepting rule (ok is false), and keeps a blocking
// rule without those options.
func parseRule(words []string) (r rule, ok bool) {
	if len(words) < 2 || len(words)%2 != 0 {
		return r, false
	}

	r.direction = words[0] // a disabled rule begins with "|", so its direction never matches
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

// allows reports whether the firewall lets all ports of the traffic pass. For each port, the first matching rule decides; if no rule
// matches, the default policy does.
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

// withoutMacro expands the macros Ceph and Ping, the only ones that the nodes need, to protocol and ports. It also changes "icmpv6" to its
// synonym "ipv6-icmp".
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

// eachPort yields each port of the traffic. For traffic without ports, such as ICMP, it yields 0 once.
func (t traffic) eachPort(yield func(int) bool) {
	for part := range strings.SplitSeq(cmp.Or(t.ports, "0"), ",") {
		for port, last := portRange(part); port <= last; port++ {
			if !yield(port) {
				return
			}
		}
	}
}

// includes reports whether the traffic covers a port of a protocol. An empty protocol or port list covers all. A macro that was not
// expanded covers nothing.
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

// portRange parses PORT or FIRST:LAST. For a service name such as "ssh", it returns an empty range.
func portRange(text string) (first, last int) {
	from, to, _ := strings.Cut(text, ":")
	first, firstErr := strconv.Atoi(from)
	last, lastErr := strconv.Atoi(cmp.Or(to, from))
	if firstErr != nil || lastErr != nil {
		return 0, -1
	}
	return first, last
}

// hasPeer reports whether a rule applies to a peer network. An accepting rule applies only if it covers the whole network. A blocking
// rule applies if it overlaps the network, or if it names an alias or IP set, because that might overlap the network.
func (r rule) hasPeer(peer netip.Prefix) bool {
	return r.peers == nil || slices.ContainsFunc(r.peers, func(text string) bool {
		own := network(text)
		if r.blocks {
			return !own.IsValid() || own.Overlaps(peer)
		}
		return own.Contains(peer.Addr()) && own.Bits() <= peer.Bits()
	})
}

// network parses an IP address or a network. For other text, such as an alias, it returns an invalid prefix, which contains no address.
func network(text string) netip.Prefix {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen())
	}
	prefix, _ := netip.ParsePrefix(text)
	return prefix
}
