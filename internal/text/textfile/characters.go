package textfile

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Clean decodes a file as Decode does. It also removes invisible characters, and non-breaking spaces at the end of a line, because web
// pages, chats and word processors add them to copied text. Bytes that are not UTF-8 become U+FFFD.
func Clean(data []byte) string {
	text := Decode(data)
	out := make([]byte, 0, len(text))
	// A line is cut at visibleEnd. That is the length of out without its trailing spaces, if these begin with an odd space such as a
	// non-breaking one (see IsOddSpace). Ordinary trailing spaces before that one are kept.
	visibleEnd := 0
	var previous rune
	for _, r := range text {
		switch {
		case IsInvisible(r) && !isNeededAfter(previous, r):
			continue
		case IsLineEnd(r):
			out = append(out[:visibleEnd], '\n')
		default:
			out = utf8.AppendRune(out, r)
		}
		isSpaceAfterOddSpace := r == ' ' && visibleEnd != len(out)-1
		if !IsOddSpace(r) && !isSpaceAfterOddSpace {
			visibleEnd = len(out)
		}
		previous = r
	}
	return string(out[:visibleEnd])
}

// IsLineEnd returns whether a character ends a line. It does not include \r, which Decode has already replaced.
func IsLineEnd(r rune) bool { return r == '\n' || r == '\u0085' || r == '\u2028' || r == '\u2029' }

// IsInvisible returns whether a character has no width, such as a zero-width space, a soft hyphen or a mark of the writing direction.
func IsInvisible(r rune) bool {
	return r >= utf8.RuneSelf && unicode.In(r, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// isNeededAfter returns whether the invisible character r changes how the previous character is shown, and so must be kept. Emoji and
// scripts such as Persian need such characters.
func isNeededAfter(previous, r rune) bool {
	if previous < utf8.RuneSelf || !unicode.In(previous, unicode.L, unicode.M, unicode.So, unicode.Sk, unicode.Cf) {
		return false
	}
	const firstTag = 0xe0020 // tag characters follow a flag emoji and select its region
	isJoinerOrDirectionMark := r >= '\u200c' && r <= '\u200f'
	return isJoinerOrDirectionMark || r >= firstTag || unicode.Is(unicode.Variation_Selector, r)
}

// IsOddSpace returns whether a character looks like a space but is not the ASCII space, such as a non-breaking space.
func IsOddSpace(r rune) bool { return r >= utf8.RuneSelf && unicode.Is(unicode.Zs, r) }

const curlyQuotes = "“”„‟‘’‚‛«»‹›"

// IsCurlyQuote returns whether a character is one that word processors put in the place of " and '.
func IsCurlyQuote(r rune) bool { return r >= utf8.RuneSelf && strings.ContainsRune(curlyQuotes, r) }

// Unquote removes the quotes around a text: straight ones, curly ones, or the backticks of Markdown. A text such as "a" and "b"
// stays as it is.
func Unquote(text string) string {
	first, firstSize := utf8.DecodeRuneInString(text)
	last, lastSize := utf8.DecodeLastRuneInString(text)
	if len(text) < firstSize+lastSize {
		return text
	}
	isStraightPair := first == last && strings.ContainsRune("\"'`", first)
	isCurlyPair := IsCurlyQuote(first) && IsCurlyQuote(last)
	paired := isStraightPair || isCurlyPair
	inner := text[firstSize : len(text)-lastSize]
	if !paired || strings.ContainsRune(inner, first) || strings.ContainsRune(inner, last) {
		return text
	}
	return inner
}

// Damage checks a text from Clean for characters that no file format allows: NUL bytes, invalid UTF-8 and control characters. It returns an
// explanation, or "" if there are none. The explanation completes a sentence that begins with "the line". It does not quote the text, which
// can be a secret.
func Damage(text string) string {
	if strings.Contains(text, "\x00") { // checked first: a file with NUL bytes usually has other invalid bytes too
		return "contains a NUL byte, so this is not a text file, or a part of it is UTF-16: save the file as UTF-8"
	}
	for _, r := range text {
		switch {
		case r == utf8.RuneError:
			return "contains a character that is not UTF-8, for example from Windows-1252: save the file as UTF-8"
		case unicode.IsControl(r) && !strings.ContainsRune("\t\n\r", r):
			return fmt.Sprintf("contains the control character %U: remove it", r)
		}
	}
	return ""
}

// Cause explains why a parser may have refused a text, or returns "". It reports what Damage does, and also characters that look like
// ASCII but are not, such as curly quotes.
func Cause(text string) string {
	if damage := Damage(text); damage != "" {
		return damage
	}
	for _, r := range text {
		switch {
		case IsOddSpace(r):
			return "contains a non-breaking or invisible space: type the space again"
		case IsInvisible(r):
			return fmt.Sprintf("contains the invisible character %U: type the text again", r)
		case IsCurlyQuote(r):
			return "contains a curly quote: remove it, or type straight quotes"
		case r >= utf8.RuneSelf && unicode.Is(unicode.Dash, r):
			return fmt.Sprintf("contains the dash %U of a word processor: type - instead", r)
		case r >= '！' && r <= '～':
			return fmt.Sprintf("contains the full-width character %U: type it as ASCII", r)
		}
	}
	return ""
}

// Lines returns the lines of a file that has one entry in each line. It removes comments, trims each line, and replaces each run of white
// space by one space. A comment begins with # at the beginning of a line or after a space. Empty lines are kept, so the index of a line
// is its number minus 1.
func Lines(data []byte) []string {
	lines := strings.Split(Clean(data), "\n")
	for i, line := range lines {
		line = " " + strings.Join(strings.Fields(line), " ")
		line, _, _ = strings.Cut(line, " #")
		lines[i] = strings.TrimSpace(line)
	}
	return lines
}
