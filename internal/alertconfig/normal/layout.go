package normal

import (
	"slices"
	"strconv"
	"strings"
)

// A Layout says where the file has its keys, so that an [Edit] fits the text that the user has written. The zero value is an empty file.
type Layout struct {
	Lines  []string
	Places map[string]Place // by PathOf their keys
}

// PathOf returns the key of Layout.Places for the value behind some keys. The key of an item of a list is its index.
func PathOf(keys ...string) string { return strings.Join(keys, "/") }

// A Place is where a value begins in the file.
type Place struct {
	Form   Form
	Line   int // for a Block, that of its key; 0 for the whole file
	Column int // the number of characters before the value; for a Block, its indentation
}

// A Form is the way in which a value is written.
type Form int

// The forms.
const (
	Block    Form = iota // on the lines below its key
	Brackets             // in [] or {}
	Word                 // a number or a name without quotes
	Other                // gets no Edit. With an anchor or an alias of YAML, a change could reach other entries
)

// An Edit is a change of the file. The zero value is none.
type Edit struct {
	Text     string // whole lines, with their indentation
	Line     int    // Text goes below this line; 0 is the end of the file
	Replaces bool   // Text replaces that line instead
}

// add returns the edit that puts items at the start of the list behind some keys, and adds those keys that the file lacks.
func (l Layout) add(keys, items []string) Edit {
	present := len(keys)
	place, exists := l.Places[PathOf(keys...)]
	for !exists && present > 0 {
		present--
		place, exists = l.Places[PathOf(keys[:present]...)]
	}
	missing := keys[present:]

	switch place.Form {
	case Block:
		return Edit{Text: asLines(strings.Repeat(" ", place.Column), missing, items), Line: place.Line}
	case Brackets:
		before, after := l.split(place.Line, place.Column+1)
		separator := ", "
		if rest := strings.TrimSpace(after); strings.HasPrefix(rest, "]") || strings.HasPrefix(rest, "}") {
			separator = ""
		}
		text := before + inOneLine(missing, items) + separator + after
		return Edit{Text: strings.TrimRight(text, " ") + "\n", Line: place.Line, Replaces: true}
	}
	return Edit{}
}

// setThreshold returns the edit that changes the threshold of an override.
func (l Layout) setThreshold(alert string, override int, threshold string) Edit {
	place := l.Places[PathOf("alerts", alert, "overrides", strconv.Itoa(override), "threshold")]
	if place.Form != Word {
		return Edit{}
	}

	before, after := l.split(place.Line, place.Column)
	end := strings.IndexAny(after+" ", ",} \t")
	return Edit{Text: before + threshold + after[end:] + "\n", Line: place.Line, Replaces: true}
}

// split returns the first characters of a line, and the rest.
func (l Layout) split(line, characters int) (before, after string) {
	all := []rune(l.Lines[line-1])
	at := min(characters, len(all))
	return string(all[:at]), string(all[at:])
}

// asLines returns nested keys and the items of their list, as the manual writes them.
func asLines(indent string, keys, items []string) string {
	switch {
	case len(keys) == 0:
		return indent + "- " + strings.Join(items, "\n"+indent+"- ") + "\n"
	case keys[0] == "except", keys[0] == "spareNodes", slices.Contains(Kinds(), Kind(keys[0])):
		return indent + inOneLine(keys, items) + "\n"
	}
	return indent + keys[0] + ":\n" + asLines(indent+"  ", keys[1:], items)
}

// inOneLine returns nested keys and the items of their list, in brackets.
func inOneLine(keys, items []string) string {
	switch len(keys) {
	case 0:
		return strings.Join(items, ", ")
	case 1:
		return keys[0] + ": [" + inOneLine(nil, items) + "]"
	}
	return keys[0] + ": {" + inOneLine(keys[1:], items) + "}"
}
