package pvesim

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// AddSnapshot adds a snapshot to the configuration file of a guest.
func (c *Cluster) AddSnapshot(vmid int, name string, taken time.Time) {
	c.update(func() {
		g := c.guest(vmid)
		g.snapshots += fmt.Sprintf("\n[%s]\n%ssnaptime: %d\n", name, settingLines("%s: %s\n", g.conf), taken.Unix())
		g.move(g.node)
	})
}

// grepGuestFiles prints the lines of the guests' configuration files that match a pattern, each after its path.
func grepGuestFiles(s *shell) string {
	pattern := must(regexp.Compile(s.args[1]))
	files := s.etcPVE()

	var out strings.Builder
	for _, name := range sortedKeys(files) {
		if !strings.HasPrefix(name, "nodes/") || !strings.HasSuffix(name, ".conf") {
			continue
		}
		for line := range strings.Lines(files[name]) {
			if pattern.MatchString(line) {
				out.WriteString("/etc/pve/" + name + ":" + line)
			}
		}
	}
	return s.end(out.String(), bit(out.Len() == 0), "")
}
