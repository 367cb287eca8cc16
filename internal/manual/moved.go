package manual

import (
	"path"
	"strings"
)

// A movedPage is a page that an earlier release has named in a message, a rule or a unit, and that is no file of the manual.
type movedPage struct {
	oldPath string // below docs/, without .md
	file    string // one of Names
	heading string // "" for the whole page
}

func movedPages() []movedPage {
	return []movedPage{
		{"01-try", "docs/guides/demo.md", ""},
		{"06-operate", "docs/guides/operate.md", ""},
		{"07-power-off", "docs/guides/power-off.md", ""},
		{"08-recover", "docs/guides/recover.md", ""},
		{"09-provision", "docs/guides/build-cluster.md", ""},
		{"10-exporter", "docs/guides/exporter-on-nodes.md", ""},
		{"11-limits", "docs/06-limits.md", ""},
		{"alerts", "docs/reference/alerts.md", ""},
		{"backup", "docs/guides/recover.md", "Back up the configuration of the cluster"},
		{"demo", "docs/guides/demo.md", ""},
		{"disaster", "docs/guides/recover.md", "Large failures"},
		{"exporter", "docs/guides/exporter-on-nodes.md", ""},
		{"operation", "docs/guides/exporter-on-nodes.md", ""},
		{"pager", "docs/03-alerts.md", ""},
		{"preflight", "docs/reference/preflight.md", ""},
		{"reference/limits", "docs/06-limits.md", ""},
		{"replace", "docs/guides/recover.md", ""},
		{"shutdown", "docs/guides/power-off.md", ""},
		{"spec", "docs/reference/spec.md", ""},
	}
}

func (p movedPage) topic() Topic {
	t := wholePage(p.file)
	t.Heading = p.heading
	return t
}

// findByOldPath returns the topic that replaces a moved page, for a path or a link such as http://pve1:9921/docs/pager, with or without .md.
func findByOldPath(link string) (Topic, bool) {
	link, _, _ = strings.Cut(link, "#")
	link = strings.TrimSuffix(path.Clean("/"+link), ".md")
	for _, p := range movedPages() {
		if strings.HasSuffix(link, "/docs/"+p.oldPath) {
			return p.topic(), true
		}
	}
	return Topic{}, false
}

// findByOldName returns the topic that replaces a moved page, for a name such as disaster.
func findByOldName(name string) (Topic, bool) {
	for _, p := range movedPages() {
		if lookupKey(p.oldPath) == lookupKey(name) {
			return p.topic(), true
		}
	}
	return Topic{}, false
}

// A RenamedHeading is a heading to which an earlier release links with another anchor.
type RenamedHeading struct {
	File      string // one of Names
	Anchor    string
	OldAnchor string
}

// RenamedHeadings returns the headings that a web page must also offer with their old anchor. A redirect cannot replace an anchor,
// because the browser does not send it.
func RenamedHeadings() []RenamedHeading {
	return []RenamedHeading{
		{File: "docs/03-alerts.md", Anchor: "alerts-about-the-pagers", OldAnchor: "if-the-pager-reports-itself"},
	}
}
