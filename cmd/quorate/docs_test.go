package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
)

// manualPages returns the text of the README and of each page below docs, by its path in the checkout.
func manualPages(t *testing.T) map[string]string {
	t.Helper()
	root := os.DirFS("../..")
	pages := map[string]string{}
	for _, pattern := range []string{"README.md", "CONTRIBUTING.md", "docs/*.md", "docs/*/*.md"} {
		names, err := fs.Glob(root, pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: no pages, %v", pattern, err)
		}
		for _, name := range names {
			text, err := fs.ReadFile(root, name)
			if err != nil {
				t.Fatal(err)
			}
			pages[name] = string(text)
		}
	}
	return pages
}

func TestTheManualNamesOnlyCommandsAndFlagsThatExist(t *testing.T) {
	commands := allCommands(t)
	// A command line is between backticks, or begins a line. It ends before a comment or the next command of the shell.
	commandLine := regexp.MustCompile("(?m)(?:`|^ *(?:\\$ )?)quorate ([a-z][^`#|;&>\n]*)")
	flag := regexp.MustCompile(` --([a-z][a-z.-]*)`)
	hidden := []string{"pager relay", "pager targets", "operation run", "operation check", "shutdown --resume"}
	checked := 0
	for name, text := range manualPages(t) {
		for _, match := range commandLine.FindAllStringSubmatch(text, -1) {
			line := strings.TrimSpace(match[1])
			if slices.ContainsFunc(hidden, func(h string) bool { return strings.HasPrefix(line, h) }) {
				continue
			}
			i := slices.IndexFunc(commands, func(c *kingpin.CmdModel) bool {
				return strings.HasPrefix(line+" ", c.FullCommand+" ") || strings.HasPrefix(c.FullCommand, line+" ")
			})
			if i < 0 {
				t.Errorf("%s: there is no command `quorate %s`", name, line)
				continue
			}
			checked++
			for _, used := range flag.FindAllStringSubmatch(line, -1) {
				is := func(f *kingpin.FlagModel) bool { return used[1] == f.Name || used[1] == "no-"+f.Name }
				if used[1] != "help" && !slices.ContainsFunc(commands[i].Flags, is) {
					t.Errorf("%s: `quorate %s` has no flag --%s", name, commands[i].FullCommand, used[1])
				}
			}
		}
	}
	if checked < 200 {
		t.Errorf("only %d command lines were found", checked)
	}
}

func TestLinksOfTheManualLeadToAFileAndAHeading(t *testing.T) {
	pages := manualPages(t)
	link := regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)
	for name, text := range pages {
		for _, match := range link.FindAllStringSubmatch(text, -1) {
			target, anchor := name, match[2]
			if match[1] != "" {
				target = path.Join(path.Dir(name), match[1])
			}
			if _, err := os.Stat("../../" + target); err != nil {
				t.Errorf("%s: %v", name, err)
			} else if anchor != "" && !slices.Contains(anchors(pages[target]), anchor) {
				t.Errorf("%s: %s has no heading #%s", name, target, anchor)
			}
		}
	}
}

func TestMessagesAndRulesNamePagesAndHeadingsThatExist(t *testing.T) {
	pages := manualPages(t)
	// A heading is an anchor after the page, or in quotes before it.
	mention := regexp.MustCompile(`(?:"([\w ]+)\\?" in )?(docs/[\w/-]+\.md)(?:#([\w-]+))?`)
	checked := 0
	for name, lines := range linesAboutDocs(t) {
		for _, match := range mention.FindAllStringSubmatch(lines, -1) {
			checked++
			title, target, anchor := match[1], match[2], match[3]
			switch page := pages[target]; {
			case path.Base(target) == "NAME.md": // a placeholder
			case page == "":
				t.Errorf("%s: %s is missing", name, target)
			case title != "" && !strings.Contains(page, "# "+title+"\n"):
				t.Errorf("%s: %s has no heading %q", name, target, title)
			case anchor != "" && !slices.Contains(anchors(page), anchor):
				t.Errorf("%s: %s has no heading #%s", name, target, anchor)
			}
		}
	}
	if checked < 200 {
		t.Errorf("only %d links were found", checked)
	}
}

// linesAboutDocs returns the lines with "docs/" in code, rules, dashboards and units, by file. Tests may name old pages.
func linesAboutDocs(t *testing.T) map[string]string {
	t.Helper()
	root := os.DirFS("../..")
	source := regexp.MustCompile(`(\.(go|ya?ml|json|html|tmpl|service|mk)|Makefile|Dockerfile)$`)
	all := map[string]string{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		hidden := strings.HasPrefix(name, ".") && name != ".ci"
		ignored := hidden || slices.Contains([]string{"bin", "dist", "vendor", "testdata"}, entry.Name())
		if entry.IsDir() && ignored {
			return fs.SkipDir
		}
		if !source.MatchString(name) || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(root, name)
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, "docs/") {
				all[name] += line
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// anchors returns the names that GitHub gives to the headings of a page.
func anchors(page string) (all []string) {
	punctuation := regexp.MustCompile(`[^a-z0-9 _-]`)
	for _, heading := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		all = append(all, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-"))
	}
	return all
}
