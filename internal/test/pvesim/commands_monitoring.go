package pvesim

import (
	"fmt"
	"regexp"
	"strings"
)

// monitoringCommands are those with which the exporters and the pager are installed.
func monitoringCommands() []command {
	return []command{
		{regexp.MustCompile(`^grep --quiet --line-regexp --fixed-strings --file=- /etc/pve/priv/token\.cfg$`), hasToken},
		{regexp.MustCompile(`^df --block-size=1 --output=avail /var/lib$`), func(*shell) string { return fmt.Sprintf("Avail\n%d\n", 80<<30) }},
		{regexp.MustCompile(`^du --summarize --block-size=1 (\S+)$`), func(s *shell) string {
			return s.end("", 1, "du: cannot access '"+s.args[1]+"': No such file or directory")
		}},
		{regexp.MustCompile(`^ceph auth get-or-create (client\.\S+) .*$`), viaCeph(cephAuthCreate)},
		{regexp.MustCompile(`^ceph auth rotate --key-type=(\S+) (\S+)$`), viaCeph(cephAuthRotate)},
		{regexp.MustCompile(`^promtool check rules /dev/stdin$`), checkRules},
	}
}

// hasToken looks for the line that PVE::TokenConfig writes for a token.
func hasToken(s *shell) string {
	id, secret, _ := strings.Cut(strings.TrimSuffix(s.stdin, "\n"), " ")
	t := s.view().find(tokens, id)
	return s.end("", bit(t == nil || t.set["secret"] != secret), "")
}

// checkRules knows one mistake: parentheses that are not closed.
func checkRules(s *shell) string {
	refuseIf(s.packages()["prometheus"] == "", 127, "bash: line 1: promtool: command not found")
	refuseIf(strings.Count(s.stdin, "(") != strings.Count(s.stdin, ")"), 1, "  FAILED:\n/dev/stdin: could not parse expression: unclosed left parenthesis")
	return "Checking /dev/stdin\n  SUCCESS\n"
}
