package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// maxSuggestions limits the names in "did you mean", because a long list does not help.
const maxSuggestions = 4

// similar returns the names that the user may have meant by word. If word is one of the names, it returns only that. Otherwise it returns
// the shortest names that contain word. If there are none, it returns the name that differs from word by a typing error.
func similar(word string, names []string) (found []string) {
	if slices.Contains(names, word) {
		return []string{word}
	}
	const minPartLength = 3
	for _, name := range names {
		if len(word) >= minPartLength && strings.Contains(name, word) {
			found = append(found, name)
		}
	}
	if name := human.Closest(word, names); name != "" && found == nil {
		return []string{name}
	}
	slices.SortStableFunc(found, func(a, b string) int { return len(a) - len(b) })
	return found[:min(len(found), maxSuggestions)]
}

func (c *Command) commandNames() (names []string) {
	for _, sub := range c.visible() {
		names = append(names, sub.Name())
	}
	return names
}

func (l *line) unknownCommand(word string) error {
	var meant []string
	for _, c := range l.command.All()[1:] {
		if c.Name() == word { // the user has omitted the parent command
			meant = append(meant, "`"+c.Path+"`")
		}
	}
	if meant == nil {
		for _, name := range similar(word, l.command.commandNames()) {
			meant = append(meant, "`"+l.command.child(name).Path+"`")
		}
	}
	switch {
	case meant != nil:
		return fmt.Errorf("unknown command %.40q: did you mean %s?", word, human.Either(meant))
	case l.command != l.root:
		return fmt.Errorf("unknown command %.40q: use %s", word, human.Either(l.command.commandNames()))
	}
	return fmt.Errorf("unknown command %.40q", word)
}

// unknownFlag returns the error for a flag that is not valid here, with suggestions. word is what the user has typed, without a value. It
// differs from flag only for combined short flags: for the word -hots, the unknown flag is -o.
func (l *line) unknownFlag(flag, word string) error {
	isThisFlag := func(f Flag) bool { return f.hasName(flag) || flag == "-"+f.Short }
	for _, c := range l.command.All()[1:] {
		if slices.ContainsFunc(c.Flags, isThisFlag) {
			return fmt.Errorf("%s is not valid here: write it after the command", flag)
		}
	}

	typed := strings.TrimLeft(word, "-")
	var names, meant []string
	for _, f := range l.flags() {
		if f.Name == "output" && slices.Contains(f.Choices, typed) { // such as --json
			meant = append(meant, "--output="+typed)
		}
		for _, spelling := range f.spellings() {
			names = append(names, strings.TrimPrefix(spelling, "--"))
		}
	}
	for _, name := range similar(typed, names) {
		meant = append(meant, "--"+name)
	}

	if meant == nil {
		return fmt.Errorf("unknown flag %.40s", flag)
	}
	return fmt.Errorf("unknown flag %.40s: did you mean %s?", flag, human.Either(meant))
}
