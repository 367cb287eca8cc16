package manual

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/quorate/quorate/docs"
	"github.com/quorate/quorate/docs/runbooks"
)

// Files returns all files for a directory, by their paths: runbooks/NodeDown.md, docs/03-alerts.md, docs/pictures/healthy.png.
func Files() map[string][]byte {
	all := map[string][]byte{}
	for _, name := range Names() {
		all[name], _ = Read(name) // reading an embedded file cannot fail
	}
	return all
}

// Names returns the paths of all files.
func Names() (all []string) {
	add := func(dir string, files fs.FS, pattern string) {
		found, _ := fs.Glob(files, pattern) // the pattern is valid
		for _, name := range found {
			all = append(all, dir+name)
		}
	}
	add("runbooks/", runbooks.Pages(), "*.md")
	add("docs/", docs.Files(), "*.md")
	add("docs/", docs.Files(), "guides/*.md")
	add("docs/", docs.Files(), "reference/*.md")
	add("docs/", docs.Files(), "pictures/*")
	return all
}

// locate returns the embedded file system that has one of Files, and the file's path in it.
func locate(name string) (fs.FS, string) {
	if page, ok := strings.CutPrefix(name, "runbooks/"); ok {
		return runbooks.Pages(), page
	}
	return docs.Files(), strings.TrimPrefix(name, "docs/")
}

var (
	// localLink matches a Markdown link to another file. Its groups are the text, the file and the anchor.
	localLink = regexp.MustCompile(`\[([^\[\]]*)\]\(([\w./-]+)(#[^)\s]*)?\)`)
	comment   = regexp.MustCompile(`(?m)^<!--.*-->$`)
)

// Read returns one of Files. In Markdown, it removes comments and adapts the links to the layout for users. A link to a file that is not
// shipped becomes plain text.
func Read(name string) ([]byte, error) {
	data, err := fs.ReadFile(locate(name))
	if err != nil || path.Ext(name) != ".md" {
		return data, err
	}

	sourceDir := path.Dir(strings.TrimPrefix(name, "docs/"))
	rewriteLink := func(link []byte) []byte {
		parts := localLink.FindSubmatch(link)
		text, file, anchor := parts[1], parts[2], parts[3]
		source := path.Join(sourceDir, string(file))
		target := publishedPath(source)
		if _, err := fs.Stat(locate(target)); err != nil {
			return fmt.Appendf(nil, "%s (`%s` in the source)", text, path.Join("docs", source))
		}
		return fmt.Appendf(nil, "[%s](%s%s)", text, relative(name, target), anchor)
	}
	withoutComments := comment.ReplaceAll(data, nil)
	return localLink.ReplaceAllFunc(withoutComments, rewriteLink), nil
}

// relative returns the link from one of Files to another.
func relative(from, to string) string {
	up := ""
	for dir := path.Dir(from); dir != "."; dir = path.Dir(dir) {
		if below, ok := strings.CutPrefix(to, dir+"/"); ok {
			return up + below
		}
		up += "../"
	}
	return up + to
}
