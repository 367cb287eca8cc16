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
Commands:
{{.App.Commands|Overview|FormatTwoColumns}}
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

// overview returns the summaries of all commands. The commands of some groups share one line.
func overview(commands []*kingpin.CmdModel) (rows [][2]string) {
	for _, c := range commands {
		if len(c.Commands) == 0 || slices.Contains([]string{"silence", "node", "maintenance", "operation"}, c.Name) {
			rows = append(rows, summaries([]*kingpin.CmdModel{c})...)
		} else {
			rows = append(rows, summaries(c.FlattenedCommands())...)
		}
	}
	return rows
}
