package yamledit

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// HasBlocks reports whether a text has a block from Merge, or a line that CommentOut has changed.
func HasBlocks(text []byte) bool {
	return bytes.Contains(text, []byte(beginMarker)) || bytes.Contains(text, []byte(replacedMarker))
}

// HasBlocksBy reports whether a text has a block with this Block.By.
func HasBlocksBy(text []byte, command string) bool {
	return bytes.Contains(text, []byte(markerOf(command)))
}

// Blocks returns the lines of all blocks from Merge. It is empty if their markers are damaged.
func Blocks(text []byte) []byte {
	blanked, err := replaceBlocks(text, "#\n")
	if err != nil {
		return nil
	}

	var blocks []byte
	theirs := newSource(blanked).lines
	for i, line := range newSource(text).lines {
		if line != theirs[i] {
			blocks = append(blocks, line...)
		}
	}
	return blocks
}

// Remove undoes Merge and CommentOut. commented is the key of the list that both CommentOut and Merge have edited. others are the paths of
// the lists that only Merge has edited. original is the file before the first merge, or nil.
//
// Merge also adds keys and line breaks outside of its blocks. If the user has changed nothing since the merge, Remove returns original.
// Otherwise it uses original to see which empty keys and line breaks are the user's own, and keeps these.
func Remove(text, original []byte, commented string, others ...[]string) ([]byte, error) {
	if _, err := Theirs(text); err != nil || !HasBlocks(text) {
		return text, err
	}

	s := newSource(text)
	s.joinBrackets(newSource(original).lines)
	stripped, err := Strip(s.bytes())
	if err != nil {
		return nil, err
	}

	s = newSource(stripped)
	before, _ := Parse(original) // nil without a valid original
	// Remove the added keys before the comments are restored: such a key can stand between a list and its commented-out entries.
	for _, path := range others {
		if Get(before, path...) == nil {
			s.removeEmptyKey(path)
		}
	}

	if err := s.restoreComments(commented); err != nil {
		return nil, err
	}
	if Get(before, commented) == nil {
		s.removeEmptyKey([]string{commented})
	}
	s.removeLastLineEnd(newSource(original).lines)

	after, err := Parse(s.bytes())
	if err != nil {
		return nil, err
	}
	hasOriginalContent := before != nil && Canonical(before) == Canonical(after)
	if hasOriginalContent && bytes.Equal(withoutLayout(original), withoutLayout(s.bytes())) {
		return original, nil
	}
	return s.bytes(), nil
}

// restoreComments undoes CommentOut. It refuses if that changes anything but the list at key.
func (s *source) restoreComments(key string) error {
	if !bytes.Contains(s.bytes(), []byte(replacedMarker)) {
		return nil
	}
	want, err := Parse(s.bytes())
	if err != nil {
		return err
	}
	for i, line := range s.lines {
		s.lines[i] = strings.TrimPrefix(line, replacedMarker)
	}

	if got, err := Parse(s.bytes()); err == nil && Get(got, key) != nil {
		Set(want, key, Get(got, key))
		if s.parsesTo(want) {
			return nil
		}
	}
	return fmt.Errorf("the lines that begin with %q are no longer in the list `%s`: move them there, or delete them", replacedMarker, key)
}

// layout matches everything that Merge can change outside of its blocks, apart from new keys: white space, brackets and the words for null.
var layout = regexp.MustCompile(`[\s~\[\]{}]|\b(?:null|Null|NULL)\b`)

func withoutLayout(text []byte) []byte { return layout.ReplaceAll(text, nil) }

// joinBrackets undoes breakAfterBracket: it joins a line that ends with "[" to the line after Quorate's block, and drops the block. A line
// break that the original file already had stays.
func (s *source) joinBrackets(original []string) {
	for i := 0; i+1 < len(s.lines); i++ {
		opening := strings.TrimRight(s.lines[i], "\r\n")
		isOurBreak := strings.HasSuffix(opening, "[") && !isBlankOrComment(opening) && !slices.Contains(original, s.lines[i])
		if !isOurBreak || !strings.HasPrefix(strings.TrimSpace(s.lines[i+1]), beginMarker) {
			continue
		}

		isEndMarker := func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), endMarker) }
		next := i + slices.IndexFunc(s.lines[i:], isEndMarker) + 1 // the line below the block
		if next == len(s.lines) {
			return
		}
		rest := strings.TrimPrefix(s.lines[next], strings.Repeat(" ", indentation(opening)+2))
		s.lines = slices.Replace(s.lines, i, next+1, opening+rest)
		i-- // check the joined line again: it can end with the bracket of another list
	}
}

// removeEmptyKey removes a key without entries, if it has the form that addKeys gives it.
func (s *source) removeEmptyKey(path []string) {
	root, err := parseAsWritten(s.bytes())
	last := len(path) - 1
	key, value := entry(Get(root, path[:last]...), path[last])
	if err != nil || key == nil || len(value.Content) > 0 {
		return
	}

	before, from := s.cut(key)
	if rest, inFlow := strings.CutPrefix(from, key.Value+": [], "); inFlow && value.Kind == yaml.SequenceNode {
		s.lines[key.Line-1] = before + rest
	} else if strings.TrimSpace(before+from) == key.Value+":" && value.Tag == nullTag {
		s.lines = slices.Delete(s.lines, key.Line-1, key.Line)
	}
}

// removeLastLineEnd removes the final line break if Merge has added it, because the original file had none.
func (s *source) removeLastLineEnd(original []string) {
	if len(s.lines) == 0 || len(original) == 0 {
		return
	}
	last := len(s.lines) - 1
	originalLast := original[len(original)-1]
	if s.lines[last] == originalLast+s.newline {
		s.lines[last] = originalLast
	}
}
