package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
)

// usage is the template of --help. Without a command it lists each command in one line, so that all of them fit on one
// screen; with a command it shows the whole help text and the flags.
const usage = `{{define "Arguments" -}}
{{range .Args}}{{if not .Hidden}} {{if not .Required}}[{{end}}{{if .PlaceHolder}}{{.PlaceHolder}}{{else}}<{{.Name}}>{{end}}{{if .Value|IsCumulative}}...{{end}}{{if not .Required}}]{{end}}{{end}}{{end -}}
{{end -}}

{{with .Context.SelectedCommand -}}
usage: {{$.App.Name}} {{.}}{{if .FlagSummary}} {{.FlagSummary}}{{end}}{{template "Arguments" .}}{{if .Commands}} <command> [<args> ...]{{end}}

{{.Help|Wrap 0}}
{{- if .Commands}}
Commands:
{{.FlattenedCommands|Summaries|FormatTwoColumns}}
{{- end}}
{{- if .Args}}
Arguments:
{{.Args|ArgsToTwoColumns|FormatTwoColumns}}
{{- end}}
{{- if .Flags}}
Flags:
{{.Flags|FlagsToTwoColumns|FormatTwoColumns}}
{{- end}}
Run "{{$.App.Name}} --help" for the flags that all commands have.
{{else -}}
usage: {{.App.Name}} [<flags>] <command> [<args> ...]

{{.App.Help|Wrap 0}}
{{range .App.Commands|Overview -}}
{{.Title}}:
{{.Rows|FormatTwoColumns}}
{{end -}}
Flags:
{{.App.Flags|FlagsToTwoColumns|FormatTwoColumns}}
{{- end}}`

// flagRows replaces the library's function, which writes --[no-]NAME for every flag without a value. That is useful only
// for those that are on by default.
func flagRows(flags []*kingpin.FlagModel) (rows [][2]string) {
	for _, f := range flags {
		if f.Hidden {
			continue
		}
		name := "    --" + f.Name
		if f.Short != 0 {
			name = fmt.Sprintf("-%c, --%s", f.Short, f.Name)
		}
		switch {
		case !f.IsBoolFlag():
			name += "=" + f.FormatPlaceHolder()
		case slices.Equal(f.Default, []string{"true"}):
			name = strings.Replace(name, "--", "--[no-]", 1)
		}
		rows = append(rows, [2]string{name, f.HelpWithEnvar()})
	}
	return rows
}

// summaries returns the name of each command and the first sentence of its help text.
func summaries(commands []*kingpin.CmdModel) (rows [][2]string) {
	for _, c := range commands {
		if c.Hidden || c.Name == "help" {
			continue
		}
		first, _, _ := strings.Cut(c.Help, ". ")
		rows = append(rows, [2]string{c.FullCommand, strings.TrimSuffix(first, ".")})
	}
	return rows
}

// A helpGroup is a heading of --help with the rows of its commands.
type helpGroup struct {
	Title    string
	commands []string
	Rows     [][2]string
}

// overview returns the summaries of all commands, grouped by what a user wants to do.
func overview(commands []*kingpin.CmdModel) []helpGroup {
	groups := []helpGroup{
		{Title: "Set up monitoring", commands: []string{"setup", "pager", "check", "silence", "bundle", "serve"}},
		{Title: "Find problems and risks", commands: []string{"status", "runbook", "history", "report", "what-if", "audit", "accept"}},
		{Title: "Operate a cluster", commands: []string{"migrate", "maintenance", "rolling-update", "shutdown", "operation", "osd", "node", "backup", "drill"}},
		{Title: "Build a cluster from one file", commands: []string{"provision"}},
	}
	width := 0
	for i := range groups {
		g := &groups[i]
		for _, name := range g.commands {
			for _, c := range commands {
				if c.Name == name {
					g.Rows = append(g.Rows, overviewRows(c)...)
				}
			}
		}
		for _, row := range g.Rows {
			width = max(width, len(row[0]))
		}
	}
	// The library aligns each table by itself.
	for _, g := range groups {
		for i, row := range g.Rows {
			g.Rows[i][0] = fmt.Sprintf("%-*s", width, row[0])
		}
	}
	return groups
}

// overviewRows returns a row for each subcommand. Those of some commands share one row, so that the help fits on a screen.
func overviewRows(c *kingpin.CmdModel) [][2]string {
	if len(c.Commands) == 0 || slices.Contains([]string{"silence", "bundle", "node", "maintenance", "operation", "backup", "drill"}, c.Name) {
		return summaries([]*kingpin.CmdModel{c})
	}
	return summaries(c.FlattenedCommands())
}
