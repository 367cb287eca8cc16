package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/manual"
)

func newRunbookCommand(app *kingpin.Application) subcommand {
	c := app.Command("runbook", "Show what to do about an alert. Also shows the pages of the manual. Needs no cluster and no network.")
	name := c.Arg("name", "An alert such as NodeDown, or a page such as docs/03-alerts.md. Without it, all names are listed.").String()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		if *name == "" {
			_, err := fmt.Fprintln(stdout, joinTopics(manual.Topics(), "\n"))
			return 0, err
		}
		topic, ok := manual.Find(*name)
		if !ok {
			return exitSyntax, unknownRunbook(*name)
		}
		text, err := topic.Text()
		if err != nil {
			return exitFailed, err
		}
		_, err = io.WriteString(stdout, text) // not wrapped, because people copy its commands
		return 0, err
	}}
}

func unknownRunbook(name string) error {
	if similar := manual.Similar(name); similar != nil {
		return fmt.Errorf("unknown runbook %.60q (did you mean %s?)", name, joinTopics(similar, ", "))
	}
	return fmt.Errorf("unknown runbook %.60q: `quorate runbook` lists all names", name)
}

func joinTopics(topics []manual.Topic, separator string) string {
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	return strings.Join(names, separator)
}
