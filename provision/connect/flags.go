package connect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/ui/cli"
)

// The lines around the part of the file of flags that the command writes.
const (
	blockBegin = "# BEGIN `quorate connect` rewrites these lines. Write your own flags above them, one in each line."
	blockEnd   = "# END"
)

// The flags of `quorate serve` that the command reads or writes.
const (
	flagURL         = "--pve.url"
	flagFingerprint = "--pve.fingerprint"
	flagCA          = "--pve.ca-file"
	flagToken       = "--pve.token-file"
	flagPBSTokens   = "--pbs.token-file"
	flagListen      = "--web.listen-address"
	flagWebConfig   = "--web.config.file"
	flagLogin       = "--web.login"
	flagPrometheus  = "--web.prometheus-url"
)

// A flagsFile has the flags of an instance.
type flagsFile struct {
	own   []flagLine // the user's lines, also comments and empty lines
	block []flagLine
}

// A flagLine is an entry of a flagsFile.
type flagLine struct {
	text        string
	name, value string     // "" for a comment, and for a line that names another file
	included    []flagLine // the flags of that file
	node        string     // in the block: the node that the comment above the line names
}

func newFlagLine(name, value string) flagLine {
	return flagLine{text: name + "=" + value, name: name, value: value}
}

// readFlags reads the flags of an instance with the parser of `quorate serve`. After a mistake, it returns the lines before it.
func (r *Run) readFlags(i instance, data []byte) (f flagsFile, _ error) {
	entries, err := r.Commands.Entries("serve", i.file(flagsName), data, cli.Files{
		Read: func(name string) ([]byte, error) {
			return textfile.Read(r.Machine.Path(i.resolve(name)), textfile.MaxConfig)
		},
		Exists: func(name string) bool { return r.Machine.Exists(i.resolve(name)) },
	})

	lines := &f.own
	node := ""
	for _, e := range entries {
		line := flagLine{text: e.Text, node: node}
		comment := strings.TrimSpace(textfile.Clean([]byte(e.Text)))
		switch {
		case e.Includes:
			for _, arg := range e.Args {
				name, value, _ := strings.Cut(arg, "=")
				line.included = append(line.included, newFlagLine(name, value))
			}
		case len(e.Args) > 0:
			line.name, line.value, _ = strings.Cut(e.Args[0], "=")
		case strings.HasPrefix(comment, "# BEGIN `quorate connect`"):
			lines = &f.block
			continue
		case comment == blockEnd && lines == &f.block:
			lines = &f.own
			continue
		default:
			node = strings.TrimPrefix(comment, "# ")
		}
		*lines = append(*lines, line)
	}
	return f, err
}

// withoutExampleURLs moves the URLs of the example that `make install` writes into the block, so that a run replaces them by those that it
// finds. They stay if the user has edited them, or if a node has answered at each, according to nodeAt.
func (f flagsFile) withoutExampleURLs(nodeAt map[string]string) flagsFile {
	example := []string{
		"# A URL for each node, with its host name or its IP address. Do not use a load balancer.",
		"--pve.url=https://pve1:8006",
		"--pve.url=https://pve2:8006",
		"--pve.url=https://pve3:8006",
	}
	start := slices.IndexFunc(f.own, func(l flagLine) bool { return l.text == example[0] })
	end := min(start+len(example), len(f.own))
	if start < 0 || !slices.EqualFunc(f.own[start:end], example, func(l flagLine, text string) bool { return l.text == text }) {
		return f
	}
	urls := f.own[start+1 : end]
	if !slices.ContainsFunc(urls, func(l flagLine) bool { return nodeAt[l.value] == "" }) {
		return f
	}

	next := flagsFile{own: slices.Concat(f.own[:start], f.own[end:]), block: slices.Clone(f.block)}
	for _, l := range urls {
		l.node = hostOf(l.value) // a node with this name keeps the URL while it is off
		next.block = append(next.block, l)
	}
	return next
}

func valuesOf(lines []flagLine, name string) (values []string) {
	for _, l := range lines {
		if l.name == name {
			values = append(values, l.value)
		}
		values = append(values, valuesOf(l.included, name)...)
	}
	return values
}

// values returns all values of a flag.
func (f flagsFile) values(name string) []string { return valuesOf(slices.Concat(f.own, f.block), name) }

// value returns the first value of a flag, or "".
func (f flagsFile) value(name string) string {
	if all := f.values(name); len(all) > 0 {
		return all[0]
	}
	return ""
}

// exclusiveFlags returns the flags that only the block may have.
func exclusiveFlags() []string {
	return []string{flagCA, flagToken, flagPBSTokens, flagListen, flagWebConfig, flagLogin}
}

// checkFlags returns an error if the flags of an instance have something that a run cannot replace.
func (i instance) checkFlags() error {
	if file := valuesOf(i.flags.own, flagWebConfig); len(file) > 0 {
		return fmt.Errorf("%s has your own settings for TLS and logins, %s: remove that line to replace them", i.file(flagsName), file[0])
	}

	for _, l := range slices.Concat(i.flags.own, i.flags.block) {
		for _, name := range exclusiveFlags() {
			if valuesOf(l.included, name) != nil {
				return fmt.Errorf("%s includes a file with %s, which this command sets itself: move that flag into %[1]s", i.file(flagsName), name)
			}
		}
	}
	return nil
}

// withBlock returns the file with a new block. The user's lines for the flags that only the block may have become comments. Flags that
// the user has added inside the old block move out of it.
func (f flagsFile) withBlock(block []flagLine) flagsFile {
	onlyInBlock := exclusiveFlags()
	alsoInBlock := []string{"", flagURL, flagFingerprint, flagPrometheus}

	next := flagsFile{block: block}
	for _, l := range f.own {
		if slices.Contains(onlyInBlock, l.name) {
			l = flagLine{text: "# " + strings.ReplaceAll(l.text, "\n", "\n# ")}
		}
		next.own = append(next.own, l)
	}
	for _, l := range f.block {
		isOurs := slices.Contains(onlyInBlock, l.name) || slices.Contains(alsoInBlock, l.name)
		if !isOurs || l.included != nil {
			next.own = append(next.own, l)
		}
	}
	return next
}

func (f flagsFile) text() []byte {
	var b strings.Builder
	for _, l := range slices.Concat(f.own, []flagLine{{text: blockBegin}}, f.block, []flagLine{{text: blockEnd}}) {
		b.WriteString(l.text + "\n")
	}
	return []byte(b.String())
}

// notIn returns the flags of f that other lacks, as --NAME=VALUE.
func (f flagsFile) notIn(other flagsFile) (flags []string) {
	for _, l := range slices.Concat(f.own, f.block) {
		if l.name != "" && !slices.Contains(other.values(l.name), l.value) {
			flags = append(flags, l.name+"="+l.value)
		}
	}
	return flags
}
