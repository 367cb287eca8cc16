package pvesim

import "regexp"

// drillCommands are those that only drills send.
func drillCommands() (all []command) {
	const writer = `/usr/bin/python3 -I - quorate-drill-writer `
	for _, c := range []struct {
		pattern string
		run     func(*shell) string
	}{
		{writer + `start ([0-9a-f]{16}) (.+)`, startWriter},
		{writer + `tell ([0-9a-f]{16}) (write|load|finish|abort)`, tellWriter},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), c.run})
	}
	return all
}
