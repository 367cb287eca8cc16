package cephconf

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// monHostLine matches the line of the option mon_host. Its three groups are the text before the value, the value, and the rest of the
// line. Both # and ; begin a comment, unless a backslash precedes them.
var monHostLine = regexp.MustCompile(`^(\s*mon[ _-]host\s*=\s*)((?:\\[#;]|[^#;\n])*?)(\s*(?:[#;].*)?\n?)$`)

// monHostEntry matches one monitor: a list such as [v2:10.0.0.1:3300,v1:10.0.0.1:6789], or one address.
var monHostEntry = regexp.MustCompile(`\[(?:v[12]|any):(?:[^\[\]]|\[[^\]]*\])*\]|[^\s,]+`)

// Without returns the text of a ceph.conf without the given sections, and without the monitors at the given addresses in mon_host. All
// other lines are not changed.
func Without(text string, sections []string, addresses []netip.Addr) string {
	var out strings.Builder
	inRemovedSection := false
	for line := range strings.Lines(text) {
		if name, isSection := strings.CutPrefix(strings.TrimSpace(line), "["); isSection {
			name, _, _ = strings.Cut(name, "]")
			inRemovedSection = slices.Contains(sections, strings.TrimSpace(name))
		}
		if inRemovedSection {
			continue
		}

		if m := monHostLine.FindStringSubmatch(line); m != nil {
			before, value, after := m[1], m[2], m[3]
			monitors := monHostEntry.FindAllString(strings.ReplaceAll(value, `\;`, " "), -1) // an escaped ; separates monitors
			var kept []string
			for _, monitor := range monitors {
				if !slices.Contains(addresses, Address(monitor)) {
					kept = append(kept, monitor)
				}
			}
			if len(kept) < len(monitors) {
				line = before + strings.Join(kept, " ") + after
			}
		}
		out.WriteString(line)
	}
	return out.String()
}

// Address returns the first IP address in the address of a Ceph daemon, such as 10.0.0.1, 10.0.0.1:6789/0 or
// [v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0]. The result is invalid if the text is a host name.
func Address(text string) netip.Addr {
	for _, prefix := range []string{"v1:", "v2:", "any:"} {
		text = strings.TrimPrefix(strings.TrimPrefix(text, "["+prefix), prefix)
	}
	text, _, _ = strings.Cut(text, ",")
	text, _, _ = strings.Cut(text, "/")
	if withPort, err := netip.ParseAddrPort(strings.TrimSuffix(text, "]")); err == nil {
		return withPort.Addr()
	}
	address, _ := netip.ParseAddr(strings.Trim(text, "[]")) // after an error, the address is the invalid zero value
	return address
}
