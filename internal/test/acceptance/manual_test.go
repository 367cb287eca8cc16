package acceptance

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// manualFrom returns the text of a page of the manual, from a heading to the end of the page.
func manualFrom(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}

	_, rest, found := strings.Cut(string(text), "# "+heading+"\n")
	if !found {
		t.Fatalf("docs/%s has no heading %q", page, heading)
	}
	return rest
}

// manualBlock returns the first block of code after a heading, without the end of its last line.
func manualBlock(t *testing.T, page, heading string) string {
	t.Helper()
	block := regexp.MustCompile("(?s)```\\w*\n(.*?)\n```").FindStringSubmatch(manualFrom(t, page, heading))
	if block == nil {
		t.Fatalf("docs/%s has no block of code after the heading %q", page, heading)
	}
	return block[1]
}

// manualLines returns the commands of the first block after a heading, without their comments.
func manualLines(t *testing.T, page, heading string) (commands []string) {
	t.Helper()
	for line := range strings.Lines(manualBlock(t, page, heading)) {
		command, _, _ := strings.Cut(line, " #")
		commands = append(commands, strings.TrimSpace(command))
	}
	return commands
}

// manualIncidents returns the table of incidents in chapter 4: the query of each alert.
func manualIncidents(t *testing.T) map[string]string {
	t.Helper()
	section, _, _ := strings.Cut(manualFrom(t, "04-prometheus.md", "The main incidents"), "\n#")
	row := regexp.MustCompile("(?m)^\\|[^|]+\\| `([^`]+)` \\| \\[`(\\w+)`\\]")

	queries := map[string]string{}
	for _, cells := range row.FindAllStringSubmatch(section, -1) {
		queries[cells[2]] = cells[1]
	}
	return queries
}
