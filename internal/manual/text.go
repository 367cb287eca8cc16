package manual

import (
	"fmt"
	"path"
	"strings"
)

// Text returns the topic for a terminal. A link to another page becomes the command that prints that page.
func (t Topic) Text() (string, error) {
	data, err := Read(t.File)
	if err != nil {
		return "", err
	}
	text := string(data)
	if t.Heading != "" {
		heading := "## " + t.Heading + "\n"
		_, rest, found := strings.Cut(text, heading) // this also matches the heading of a subsection
		if !found {
			return "", fmt.Errorf("%s has no section %q", t.File, t.Heading)
		}
		section, _, _ := strings.Cut(rest, "\n## ")
		text = heading + strings.ReplaceAll(section, "](#", "]("+path.Base(t.File)+"#")
	}
	return localLink.ReplaceAllStringFunc(text, t.linkAsCommand), nil
}

func (t Topic) linkAsCommand(link string) string {
	parts := localLink.FindStringSubmatch(link)
	text, file := parts[1], parts[2]
	if path.Ext(file) != ".md" {
		return link
	}

	name := wholePage(path.Join(path.Dir(t.File), file)).Name
	command := "`quorate runbook " + name + "`"
	if anchor := strings.TrimPrefix(parts[3], "#"); anchor != "" {
		command += fmt.Sprintf(", section %q", strings.ReplaceAll(anchor, "-", " "))
	}
	if text == name+".md" {
		return command
	}
	return text + " (" + command + ")"
}
