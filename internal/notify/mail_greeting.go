package notify

import "strings"

// FullName returns a host name with its domain, or "" if the domain is unknown. hosts is the text of /etc/hosts, where the installer of
// Proxmox VE writes that name. DNS is not asked, because its server can be a guest that is off.
func FullName(host, hosts string) string {
	if strings.Contains(host, ".") {
		return host
	}

	for line := range strings.Lines(hosts) {
		line, _, _ = strings.Cut(line, "#")
		for _, name := range strings.Fields(line) {
			if short, domain, _ := strings.Cut(name, "."); domain != "" && strings.EqualFold(short, host) {
				return name
			}
		}
	}
	return ""
}

// AddressLiteral returns the greeting of a mail client that has no full name (RFC 5321, section 4.1.3).
func AddressLiteral(ip string) string {
	if strings.Contains(ip, ":") {
		return "[IPv6:" + ip + "]"
	}
	return "[" + ip + "]"
}
