package main

import (
	"strconv"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/cli"
	"github.com/quorate/quorate/packaging"
)

const introduction = "The exporter serves metrics and a status page on port 9921. It runs on any machine with an API token, or on each node. " +
	"The pager is Prometheus and Alertmanager, installed on the nodes; it sends the alerts.\n\n" +
	"On a node, run commands as root. On another machine, name a node with `--host`, or a cluster file with `--file`.\n\n" +
	"Results go to the standard output; progress, questions and errors go to the standard error. In scripts, use `--output=json` and the exit code."

// commandGroups returns the commands of the main help, grouped by what a user wants to do. Most subcommands are listed only by their
// parent, so that the help fits on a screen.
func commandGroups() []cli.Group {
	return []cli.Group{
		{Title: "Set up monitoring", Commands: []string{"connect", "serve", "check", "setup", "pager install", "pager test", "silence", "bundle"}},
		{Title: "Find problems and risks", Commands: []string{"status", "runbook", "history", "report", "what-if", "audit", "accept"}},
		{Title: "Operate a cluster", Commands: []string{"migrate", "maintenance", "rolling-update", "shutdown", "operation", "backup", "drill"}},
		{Title: "Build and repair a cluster", Commands: []string{"provision", "node add", "node remove", "osd replace"}},
		{Title: "Other commands", Commands: []string{"completion", "version"}},
	}
}

func exitCode(code int, meaning string) cli.Entry {
	return cli.Entry{Term: strconv.Itoa(code), Text: meaning}
}

func sharedExitCodes() []cli.Entry {
	return []cli.Entry{
		exitCode(operation.ExitOK, "Success, or nothing to do."),
		exitCode(operation.ExitError, "An error that has no other code."),
		exitCode(operation.ExitChanges, "The plan has changes. Only with `--detailed-exitcode`."),
		exitCode(operation.ExitUnreachable, "A node that the command needs does not answer, or refuses the login."),
		exitCode(operation.ExitPreflight, "The command refused to start: a check failed, or another run is changing the cluster. Nothing was changed."),
		exitCode(operation.ExitPartial, "The command stopped after a change. The message has the current state and the next step."),
		exitCode(operation.ExitVerify, "The command ran to its end, and found a problem. The description of each command says which."),
		exitCode(operation.ExitUsage, "A wrong command, flag or argument."),
		exitCode(operation.ExitInterrupted, "Interrupted. If something was changed, the message has the current state."),
	}
}

// specialExitCodes returns, by command, the exit code that has a special meaning for that command.
func specialExitCodes() map[string]cli.Entry {
	found := func(meaning string) cli.Entry { return exitCode(exitVerify, meaning) }
	drill := found("The drill failed, for example because the cluster did not recover or a write was lost, or a time of `--budget` was exceeded.")
	guestOff := found("A guest that ran before does not run.")
	notStarted := found("All changes were made, but a guest did not start.")

	return map[string]cli.Entry{
		"status":              found("The cluster has a problem, or would not survive the loss of a node and that risk is not accepted, or one of these is unknown."),
		"check":               found("A check failed, or its result is unknown."),
		"what-if":             found("The cluster does not survive a loss and that risk is not accepted, or the result is unknown."),
		"audit":               found("A risk is not accepted, or a check could not be made. A firewall that blocks ping does not count."),
		"report":              found("The file was written, but a node or a part was not read."),
		"migrate":             found("A time of `--budget` was exceeded."),
		"maintenance enable":  guestOff,
		"maintenance disable": guestOff,
		"rolling-update":      found("A guest that ran before does not run. With `--plan`: the update cannot start now."),
		"shutdown":            found("With `--undo`: the start has ended, but something is missing, such as a guest."),
		"backup create":       found("The archive is incomplete, for example because a node does not answer."),
		"drill golden-path":   drill,
		"drill node-down":     drill,
		"drill osd":           drill,
		"drill network":       drill,
		"drill storage":       found("The drill failed, for example because the load was stopped, or a time of `--budget` was exceeded."),
		"node add":            notStarted,
		"node remove":         notStarted,
		"provision validate":  exitCode(exitFailed, "The file is not valid."),
		"provision preflight": exitCode(exitPreflight, "A check found an error."),
		"provision plan":      exitCode(operation.ExitChanges, "With `--detailed-exitcode`: the plan has changes."),
		"provision apply":     found("All changes were made, but a check of the result failed."),
		"provision verify":    found("A check failed."),
	}
}

// examples returns example command lines by command. Those with the key "" are for the main help.
func examples() map[string][]cli.Entry {
	return map[string][]cli.Entry{
		"": {
			{Term: "quorate connect pve1 --notify ntfy://ntfy.sh/TOPIC", Text: "On a machine outside the cluster: set up the monitoring and its alerts."},
			{Term: "quorate setup", Text: "On a node: install the exporter and its status page on all nodes."},
			{Term: "quorate status", Text: "On that machine or on a node: show what is wrong. Elsewhere, add --host pve1."},
			{Term: "quorate runbook NodeDown", Text: "Show what to do about an alert."},
			{Term: "quorate what-if pve2", Text: "Show where the guests of pve2 start if it fails."},
			{Term: "quorate rolling-update --plan", Text: "Show what an update of all nodes would do."},
		},
		"completion": {
			{Term: `eval "$(quorate completion bash)"`, Text: "Add this line to ~/.bashrc."},
			{Term: `eval "$(quorate completion zsh)"`, Text: "Add this line to ~/.zshrc, after compinit."},
			{Term: "quorate completion fish | source", Text: "Add this line to ~/.config/fish/config.fish."},
		},
	}
}

func environment() []cli.Entry {
	return []cli.Entry{
		{Term: prometheusVariable, Text: "The default of `--prometheus` for `status`, `history` and `drill`."},
		{Term: alertmanagerVariable, Text: "The default of `--alertmanager` for `silence` and `drill`."},
		{Term: rootPasswordVariable, Text: "The password of root on new machines, for `provision init` and `node add`."},
		{Term: "NO_COLOR", Text: "If it is not empty, the output has no colors. Only a terminal gets colors."},
		{Term: "SSH_AUTH_SOCK", Text: "The SSH agent with the keys for the nodes."},
		{Term: "XDG_STATE_HOME", Text: "If it is set, it replaces `~/.local/state` in the defaults of `--state-dir` and `--state.dir`."},
	}
}

func knownFiles() []cli.Entry {
	return []cli.Entry{
		{Term: defaultFile, Text: "The cluster file in the current directory. On a node or with `--host`, most commands need none."},
		{Term: packaging.FlagsFile, Text: "Your flags for the exporter of this node."},
		{Term: "/usr/share/doc/quorate/", Text: "The manual and the runbooks. `quorate runbook` prints them."},
	}
}
