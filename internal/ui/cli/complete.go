package cli

import (
	"fmt"
	"strings"
)

// completePaths is the result of Complete that makes the shell complete the name of a file.
const completePaths = ":paths\n"

// Complete returns the completions for the last word of a command line. That word can be empty. Each line of the result has a candidate,
// and can have a tab and a description. For a word such as --output=j, the candidates are only the values.
func (p Program) Complete(words []string) string {
	if len(words) == 0 {
		words = []string{""}
	}
	last := words[len(words)-1]
	l, err := p.read(words[:len(words)-1])
	if err != nil {
		return ""
	}

	if name, value, hasValue := strings.Cut(last, "="); hasValue && strings.HasPrefix(name, "--") {
		if l.add(name) != nil || l.awaitingValue == nil {
			return ""
		}
		last = value
	}

	var candidates []Entry
	isFlag := strings.HasPrefix(last, "-") && !l.onlyArgs
	switch arg := l.nextArg(); {
	case l.awaitingValue != nil:
		return completeValue(last, l.awaitingValue.IsPath, l.awaitingValue.Choices)
	case !isFlag && arg != nil:
		return completeValue(last, arg.IsPath, arg.Choices)
	case !isFlag && len(l.command.Commands) > 0:
		for _, c := range l.command.visible() {
			candidates = append(candidates, Entry{c.Name(), c.Help})
		}
	case !l.onlyArgs:
		for _, f := range l.flags() {
			for _, spelling := range f.spellings() {
				candidates = append(candidates, Entry{spelling, f.helpOf(spelling)})
			}
		}
	}

	var b strings.Builder
	for _, c := range candidates {
		if strings.HasPrefix(c.Term, last) {
			fmt.Fprintf(&b, "%s\t%s\n", c.Term, firstSentence(c.Text))
		}
	}
	return b.String()
}

func (f Flag) helpOf(spelling string) string {
	if spelling != "--"+f.Name {
		return "Turn off --" + f.Name
	}
	return f.Help
}

func completeValue(prefix string, isPath bool, choices []string) string {
	if isPath {
		return completePaths
	}
	var b strings.Builder
	for _, choice := range choices {
		if strings.HasPrefix(choice, prefix) {
			fmt.Fprintln(&b, choice)
		}
	}
	return b.String()
}
