package cli

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/text/textfile"
)

// splitLines returns all lines of a text, also the empty ones.
func splitLines(text string) (lines []string) {
	for {
		end := strings.IndexFunc(text, textfile.IsLineEnd)
		if end < 0 {
			return append(lines, text)
		}

		_, size := utf8.DecodeRuneInString(text[end:])
		lines = append(lines, text[:end])
		text = text[end+size:]
	}
}

// trim removes the spaces around a text, and the invisible characters in it. It keeps bytes that are not UTF-8.
func trim(text string) string {
	if utf8.ValidString(text) {
		text = textfile.Clean([]byte(text))
	}
	return strings.TrimFunc(text, isBlank)
}

func isBlank(r rune) bool { return unicode.IsSpace(r) || textfile.IsInvisible(r) }

func beginsWithSpace(text string) bool { return strings.IndexFunc(text, unicode.IsSpace) == 0 }

func beginsWithLetter(text string) bool { return strings.IndexFunc(text, unicode.IsLetter) == 0 }

func beginsWithQuote(text string) bool {
	first, _ := utf8.DecodeRuneInString(trim(text))
	return strings.ContainsRune("\"'`", first) || textfile.IsCurlyQuote(first)
}

// typedValue returns a value without what people type around it: spaces, quotes, a comment, and the \ that continues a line of a shell.
func typedValue(text string) string {
	var heads []string // the text up to each place at which the value can end
	for i, r := range text {
		if !unicode.IsSpace(r) {
			continue
		}
		if rest := text[i+utf8.RuneLen(r):]; strings.HasPrefix(rest, "#") || strings.HasPrefix(rest, `\`) && trim(rest) == `\` {
			heads = append(heads, trim(text[:i]))
			if len(heads) == maxValueEnds {
				break
			}
		}
	}
	heads = append(heads, trim(text))

	for _, head := range heads {
		if inner := textfile.Unquote(head); inner != head {
			return inner
		}
	}
	return heads[0]
}

// maxValueEnds limits the work for a long line with many #.
const maxValueEnds = 100

// cutFlag splits a line that begins with a flag into the name, with its dashes, and the rest.
func (l *line) cutFlag(text string) (name, rest string) {
	text = strings.TrimLeftFunc(text, isBlank)
	end := strings.IndexFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-._", r) && !textfile.IsInvisible(r)
	})
	if end < 0 {
		end = len(text)
	}

	name = trim(text[:end])
	_, isLongFlagWithOneDash := l.findFlag("-" + name)
	if strings.HasPrefix(name, "--") || isLongFlagWithOneDash {
		return name, text[end:]
	}

	_, size := utf8.DecodeRuneInString(text[1:])
	return text[:1+size], text[1+size:]
}

// findFlag returns the flag with a name such as --output, --no-live or -o.
func (l *line) findFlag(name string) (Flag, bool) {
	for _, f := range l.flags() {
		if f.hasName(name) || f.Short != "" && name == "-"+f.Short {
			return f, true
		}
	}
	return Flag{}, false
}

// hasFlag reports whether a word of a text, before a comment, is a flag of the command.
func (l *line) hasFlag(text string) bool {
	return slices.ContainsFunc(strings.Fields(typedValue(text)), func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		_, isKnown := l.findFlag(name)
		return isKnown
	})
}
