package lab

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// IsDemo returns whether the lab was started as a demo.
func (l *Lab) IsDemo() bool {
	_, err := l.DemoPages()
	return err == nil
}

// DemoProblem returns why the demo gets no messages, and the command that repairs it. It is "" if a pager can send them.
func (l *Lab) DemoProblem() string {
	const install = "bin/quorate-lab exec 1 bin/quorate pager install --notify " + DemoAddress
	var addresses []string
	for _, node := range l.Nodes() {
		if _, err := os.Stat(l.diskPath(node, unitDir+exporterService+".service")); err != nil {
			return fmt.Sprintf("%s has no exporter. To install it: bin/quorate-lab exec 1 bin/quorate setup --no-secure", NodeName(node))
		}
		text, _ := os.ReadFile(l.diskPath(node, pagerDir+"/notify")) // a node without a pager has none
		addresses = append(addresses, addressesIn(string(text))...)
	}
	switch {
	case len(addresses) == 0:
		return "no pager with an address is installed, so no messages come. To install one: " + install
	case slices.ContainsFunc(addresses, isURL):
		return "the nodes reach no service outside the demo, so only e-mail addresses get messages. To use one: " + install
	}
	return ""
}

// addressesIn returns the lines of a file for --notify, without comments.
func addressesIn(text string) (lines []string) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(" "+line, " #")
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

func isURL(address string) bool { return strings.Contains(address, "://") }

// CheckDemoCommand returns an error for a command that cannot work on a node of the demo.
func (l *Lab) CheckDemoCommand(node int, argv []string) error {
	if !slices.Contains(l.nodesUp(), node) {
		return fmt.Errorf("%s is off: use another node, or switch it on with `bin/quorate-lab heal`", NodeName(node))
	}
	return checkDemoFlags(argv)
}

// checkDemoFlags refuses the flags of quorate that need something outside the demo. Its errors have no address, which can have a
// password.
func checkDemoFlags(argv []string) error {
	if len(argv) < 2 || !strings.HasSuffix("/"+argv[0], "/quorate") || argv[1] != "pager" && argv[1] != "setup" {
		return nil
	}
	for i, arg := range argv {
		flag, value, joined := strings.Cut(arg, "=")
		if !joined && i+1 < len(argv) {
			value = argv[i+1]
		}
		switch {
		case flag == "--package":
			return errors.New("the nodes of the demo cannot install a Debian package: leave out --package")
		case flag == "--heartbeat" && value != "none", flag == "--remote-write" && value != "none":
			return fmt.Errorf("the nodes of the demo reach no service outside it: leave out %s", flag)
		case flag == "--notify":
			text, _ := os.ReadFile(value) // else it is an address
			if isURL(value) || slices.ContainsFunc(addressesIn(string(text)), isURL) {
				return errors.New("the nodes of the demo reach no service outside it: give --notify only e-mail addresses, and read them with `bin/quorate-lab messages`")
			}
		}
	}
	return nil
}
