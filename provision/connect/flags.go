package connect

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/textfile"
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
	flagListen      = "--web.listen-address"
	flagWebConfig   = "--web.config.file"
	flagPrometheus  = "--web.prometheus-url"
)

// A flagsFile has the flags of an instance.
type flagsFile struct {
	own   []flagLine // the user's lines, also comments and empty lines
	block []flagLine
}

// A flagLine is a line of a flagsFile.
type flagLine struct {
	text        string
	name, value string // "" for a comment
	node        string // in the block: the node that the comment above the line names
}

func newFlagLine(name, value string) flagLine {
	return flagLine{text: name + "=" + value, name: name, value: value}
}

// parseFlags reads a file of flags, in the forms that `quorate serve @FILE` accepts.
func parseFlags(data []byte) (f flagsFile) {
	lines := &f.own
	node := ""
	for text := range strings.Lines(textfile.Clean(data)) {
		text = strings.TrimRight(text, "\n")
		words := strings.TrimSpace(text)
		switch {
		case strings.HasPrefix(words, "# BEGIN `quorate connect`"):
			lines = &f.block
			continue
		case words == blockEnd && lines == &f.block:
			lines = &f.own
			continue
		case words == "" || words[0] == '#':
			node = strings.TrimPrefix(words, "# ")
			*lines = append(*lines, flagLine{text: text})
			continue
		}

		words, _, _ = strings.Cut(strings.ReplaceAll(words, "\t", " "), " #")
		words = textfile.Unquote(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(words), `\`)))
		if last := len(*lines) - 1; !strings.HasPrefix(words, "-") && last >= 0 { // the value of the flag in the line before
			(*lines)[last].text += "\n" + text
			(*lines)[last].value = words
			continue
		}

		line := flagLine{text: text, name: words, node: node}
		if i := strings.IndexAny(words, "= "); i >= 0 {
			line.name = words[:i]
			line.value = textfile.Unquote(strings.TrimLeft(words[i:], "= "))
		}
		*lines = append(*lines, line)
	}
	return f
}

func valuesOf(lines []flagLine, name string) (values []string) {
	for _, l := range lines {
		if l.name == name {
			values = append(values, l.value)
		}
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

// withBlock returns the file with a new block. The user's lines for the flags that only the block may have become comments. Flags that
// the user has added inside the old block move out of it.
func (f flagsFile) withBlock(block []flagLine) flagsFile {
	onlyInBlock := []string{flagCA, flagToken, flagListen, flagWebConfig}
	alsoInBlock := []string{"", flagURL, flagFingerprint, flagPrometheus}

	next := flagsFile{block: block}
	for _, l := range f.own {
		if slices.Contains(onlyInBlock, l.name) {
			l = flagLine{text: "# " + strings.ReplaceAll(l.text, "\n", "\n# ")}
		}
		next.own = append(next.own, l)
	}
	for _, l := range f.block {
		if !slices.Contains(onlyInBlock, l.name) && !slices.Contains(alsoInBlock, l.name) {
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
