package pvesim

import "regexp"

// guardRE matches a command inside of the script that checks whether pmxcfs is mounted.
var guardRE = regexp.MustCompile(`(?s)^bash --norc -c '[^']*' pmxcfs (.*)$`)

// What that script prints, and its exit status without pmxcfs.
const (
	mountedMark    = "quorate: /etc/pve is mounted\n"
	notMountedText = "/etc/pve is not mounted; check the service pve-cluster on this node\n"
	notMountedExit = 75
)

// withoutGuard returns the command inside of that script, or the whole line.
func withoutGuard(line string) (command string, guarded bool) {
	if m := guardRE.FindStringSubmatch(line); m != nil {
		return m[1], true
	}
	return line, false
}

// executeGuarded runs a command, with that script if it is guarded. With unmounted, pmxcfs restarts meanwhile.
func (n *node) executeGuarded(command, stdin string, guarded, unmounted bool) output {
	if guarded && unmounted {
		return output{stderr: notMountedText, exit: notMountedExit}
	}
	n.unmounted = unmounted
	out := n.executeAnywhere(command, stdin)
	n.unmounted = false
	if guarded && out.exit != 0 {
		out.stderr += mountedMark
	}
	return out
}
