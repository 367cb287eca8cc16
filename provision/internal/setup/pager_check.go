package setup

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/internal/op"
)

// exitCommandNotFound is the exit code of a shell that does not find a program.
const exitCommandNotFound = 127

// checkPagerFiles refuses files with which the pager of a node would not work.
func checkPagerFiles(o *op.Op, node string, c install.Config, files []install.File) error {
	if c.CA == secretPlaceholder {
		err := errors.New("the exporters require a login, but " + secure.SecretsFile + " is missing")
		return op.Advise(err, node, "run `quorate setup`, which makes new secrets; the pager of this node was not changed")
	}
	if !c.Alerts.HasOwnRules() {
		return nil
	}
	err := checkOwnRules(o, node, files)
	if nodes.ExitedWith(err, exitCommandNotFound) {
		return op.Advise(err, node, "install promtool with `apt install promtool`; the pager of this node was not changed")
	}
	return err
}

// versionWithoutLogin matches the output of --version of the releases before 0.15.0.
var versionWithoutLogin = regexp.MustCompile(`version (0\.(?:\d|1[0-4])\.\S+)`)

// checkRelayVersion refuses a program whose relay cannot log in to Alertmanager. That relay would not send the alerts that end before their
// webhook, nor a loss of quorum before the node is fenced.
func checkRelayVersion(o *op.Op, node, program string) error {
	text, err := o.Output(node, nodes.Query(program, "--version"))
	if nodes.ExitedWith(err, exitCommandNotFound) { // the wait for the services reports a missing program
		return nil
	}
	found := versionWithoutLogin.FindStringSubmatch(text)
	if err != nil || found == nil || found[1] == version.Version {
		return err
	}
	return op.Advise(fmt.Errorf("quorate %s is too old for this pager", found[1]), node, "run `quorate setup`, which upgrades it first")
}

// checkOwnRules checks the user's own alert rules with promtool on a node. Prometheus would not start with a faulty rule.
func checkOwnRules(o *op.Op, node string, files []install.File) error {
	for _, f := range files {
		if f.Path != install.OwnRulesFile {
			continue
		}
		check := nodes.Query("promtool", "check", "rules", "/dev/stdin")
		check.Stdin = f.Data
		err := o.Run(node, check)
		if op.CommandFailed(err) && !nodes.ExitedWith(err, exitCommandNotFound) {
			reason := strings.Fields(promtoolPosition.ReplaceAllString(nodes.Stderr(err), ""))
			return fmt.Errorf("correct the rule in %s: %s", alertconfig.Path, strings.Join(reason, " "))
		}
		return err
	}
	return nil
}

// promtoolPosition matches the prefix and the positions in promtool's errors. The positions refer to the generated rule file, so they would
// not help the user to find the mistake in their own file.
var promtoolPosition = regexp.MustCompile(`FAILED:|/dev/stdin:( \d+:\d+:)?`)
