package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

var (
	// managingTool matches a comment that names a tool, and what it does with the file.
	managingTool = lazyregexp.New(`(?i)` + tools + `.*` + toolVerbs + `|` + toolVerbs + `.*` + tools)
	// overwritten matches the other usual warnings, which can lack the name of the tool.
	overwritten = lazyregexp.New(`(?i)(do not|don't) (manually )?(edit|modify)|be (overwritten|lost|reverted)|` +
		`(auto-?|automatically |machine[- ])generated|generated automatically|(file|config\w*) (is|was|has been) (managed|generated)`)
)

const (
	tools     = `(\b|_)(ansible|puppet|chef|cinc|salt|saltstack|terraform|opentofu|cfengine|rudder|juju|nixos|pyinfra|cloud-init|confd|consul-template)(\b|_)`
	toolVerbs = `(manag|generat|deploy|control|maintain|render|provision|template|written|created)`
)

// managedNotice returns the comment in which the head of a file says that a tool writes it, or "".
func managedNotice(text []byte) string {
	var head []string
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		line = strings.TrimSpace(line)
		if line != "" && line != "---" && !strings.HasPrefix(line, "#") {
			break
		}
		head = append(head, strings.Trim(line, "#* \t"))
	}

	for _, pattern := range []*lazyregexp.Regexp{managingTool, overwritten} {
		if i := slices.IndexFunc(head, pattern.MatchString); i >= 0 {
			return head[i]
		}
	}
	return ""
}

// managedText says that a tool manages the configuration of a service.
func (svc service) managedText() string {
	return fmt.Sprintf("%s says %.100q", svc.config, svc.managedNotice)
}

// checkMayEdit refuses another edit of a managed file that an earlier run has edited.
func (s *Stack) checkMayEdit(svc service) error {
	if svc.managedNotice == "" || s.want.EditsManagedFiles {
		return nil
	}
	return fmt.Errorf("%s, so a tool would undo the edit: add --edit-managed-files, and copy the marked blocks into the source of that tool; "+
		"or run `quorate connect --remove`, and connect again to get the entries printed", svc.managedText())
}
