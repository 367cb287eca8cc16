package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/audit"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/ui/cli"
)

// describe converts the commands and flags of the parser to a cli.Program. The help, the man pages, the reference and the shell
// completion are generated from it.
func describe(app *kingpin.Application) cli.Program {
	p := cli.Program{
		Root:         &cli.Command{Path: app.Name, Help: app.Help, Examples: examples()[""]},
		Introduction: introduction,
		Groups:       commandGroups(),
		CommonFlags:  commonFlags(),
		ExitCodes:    sharedExitCodes(),
		Environment:  environment(),
		Files:        knownFiles(),
	}

	model := app.Model()
	for _, f := range model.Flags {
		choices, _, _ := app.FlagCompletion(f.Name, "")
		p.Root.Flags = append(p.Root.Flags, describeFlag(f, choices))
	}

	for _, c := range model.Commands {
		if c.Name != "help" { // kingpin adds its own help command when it first parses
			p.Root.Commands = append(p.Root.Commands, describeCommand(app.GetCommand(c.Name), p.CommonFlags))
		}
	}
	return p
}

// commonFlags returns the flags for the connection to a cluster, which many commands share.
func commonFlags() []cli.Flag {
	c := kingpin.New("quorate", "").Command("any", "")
	newRunningClusterFlags(c)
	return describeCommand(c, nil).Flags
}

// describeCommand converts a command and its subcommands. A flag that equals one in common is marked as Common.
func describeCommand(clause *kingpin.CmdClause, common []cli.Flag) *cli.Command {
	model := clause.Model()
	c := &cli.Command{Path: "quorate " + model.FullCommand, Help: model.Help, Hidden: model.Hidden, Examples: examples()[model.FullCommand]}
	if code, ok := specialExitCodes()[model.FullCommand]; ok {
		c.ExitCodes = []cli.Entry{code}
	}

	for _, a := range model.Args {
		c.Args = append(c.Args, cli.Arg{
			Name:     a.Name,
			Help:     a.Help,
			Required: a.Required,
			Repeated: isList(a.Value),
			IsPath:   slices.Contains([]string{"file", "dir", "archive"}, a.Name),
			Choices:  argumentChoices(model.FullCommand + " " + a.Name),
			Accepts:  func(value string) bool { return a.Value.Set(value) == nil },
		})
	}

	for _, m := range model.Flags {
		choices, _, _ := clause.FlagCompletion(m.Name, "")
		f := describeFlag(m, choices)
		if model.FullCommand == "serve" && f.Name == "pve.url" {
			f.Check = checkURL
		}

		isSame := func(other cli.Flag) bool {
			return other.Name == f.Name && other.Help == f.Help && other.Value == f.Value
		}
		// A command without --host works on the cluster file itself, so its help lists --file among its own flags.
		isRequiredFile := f.Name == "file" && clause.GetFlag("host") == nil
		f.Common = slices.ContainsFunc(common, isSame) && !isRequiredFile
		c.Flags = append(c.Flags, f)
	}
	slices.SortStableFunc(c.Flags, func(a, b cli.Flag) int { return flagRank(a) - flagRank(b) })

	for _, sub := range model.Commands {
		c.Commands = append(c.Commands, describeCommand(clause.GetCommand(sub.Name), common))
	}
	return c
}

func isList(value kingpin.Value) bool {
	list, ok := value.(interface{ IsCumulative() bool })
	return ok && list.IsCumulative()
}

// flagRank is the sort key of a flag in the help. The flags that many commands have come last; all others have the rank -1.
func flagRank(f cli.Flag) int {
	return slices.Index([]string{"parallel", "yes", "wait", "output"}, f.Name)
}

func describeFlag(m *kingpin.FlagModel, choices []string) cli.Flag {
	f := cli.Flag{Name: m.Name, Help: m.HelpWithEnvar(), Required: m.Required, Hidden: m.Hidden, Repeated: isList(m.Value)}
	// Only an enum has real choices: for other flags, kingpin offers examples such as the default value. kingpin does not export its
	// enum types, so they are recognized by their name.
	if strings.HasPrefix(fmt.Sprintf("%T", m.Value), "*kingpin.enum") {
		f.Choices = choices
	}
	if m.Short != 0 {
		f.Short = string(m.Short)
	}

	if m.IsBoolFlag() {
		f.On = slices.Equal(m.Default, []string{"true"})
		return f
	}

	f.Value = m.FormatPlaceHolder()
	pathMarks := []string{"FILE", "DIR", ".json", `"/`} // in the placeholder, or in the quoted default value
	f.IsPath = slices.ContainsFunc(pathMarks, func(mark string) bool { return strings.Contains(f.Value, mark) })
	f.IsText = slices.Contains([]string{"comment", "label", "critical-receiver", "warning-receiver"}, f.Name)
	f.Check = valueCheck(f, m.Value)
	if value, ok := m.Value.(kingpin.Getter); ok {
		switch value.Get().(type) {
		case int, int64, uint16, float64:
			f.IsNumber = true
		}
	}
	return f
}

// argumentChoices returns the values that the shell completion offers for an argument, such as "runbook name". It has only values that
// are known without a cluster, because the Tab key must not wait for a connection.
func argumentChoices(commandAndArgument string) (names []string) {
	switch commandAndArgument {
	case "completion shell":
		return []string{"bash", "zsh", "fish"}
	case "runbook name":
		for _, topic := range manual.Topics() {
			names = append(names, topic.Name)
		}
	case "accept risk":
		for _, code := range audit.Acceptable() {
			names = append(names, string(code))
		}
	}
	return names
}
