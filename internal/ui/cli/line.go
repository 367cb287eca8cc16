package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// A line is the state of parsing a command line, word by word.
type line struct {
	root, command *Command
	args          int      // how many positional arguments were read
	given         []string // names of the flags that were read
	awaitingValue *Flag    // the flag whose value is the next word, or nil
	onlyArgs      bool     // "--" was read, so no further word is a flag
}

// read parses words, and stops at the first wrong one. The error does not quote a value that can be any text, because such a value can be a
// secret.
func (p Program) read(words []string) (*line, error) {
	l := &line{root: p.Root, command: p.Root}
	for _, word := range words {
		if err := l.add(word); err != nil {
			return l, err
		}
	}
	return l, nil
}

// Explain returns the message for a command line that the program's flag parser has refused: what is wrong, and what to type. If Explain
// finds no mistake itself, it uses refusal, the error of that parser.
func (p Program) Explain(words []string, refusal error) string {
	l, err := p.read(words)
	return l.withHelp(cmp.Or(err, l.missing(), refusal)).Error()
}

// withHelp adds to a mistake the command that shows the help.
func (l *line) withHelp(mistake error) error {
	hint := fmt.Sprintf("See `%s --help`.", l.command.Path)
	return fmt.Errorf("%w\n%s", mistake, hint)
}

func (l *line) add(word string) error {
	isFlag := !l.onlyArgs && len(word) > 1 && word[0] == '-'
	switch {
	case isFlag && word == "--":
		l.onlyArgs = true
	case isFlag && l.awaitingValue != nil:
		return l.missing()
	case l.awaitingValue != nil:
		return l.addValue(word)
	case isFlag && word[1] == '-':
		return l.addLong(word)
	case isFlag:
		return l.addShort(word)
	case len(l.command.Commands) > 0:
		sub := l.command.child(word)
		if sub == nil {
			return l.unknownCommand(word)
		}
		l.command = sub
	case l.nextArg() == nil:
		return fmt.Errorf("too many arguments: write `%s`", l.command.usage())
	default:
		l.args++
	}
	return nil
}

// flags returns the flags that are valid for the command that has been read so far.
func (l *line) flags() []Flag {
	if l.command == l.root {
		return l.root.Flags
	}
	return slices.Concat(l.command.Flags, l.root.Flags)
}

func (l *line) nextArg() *Arg {
	for i, a := range l.command.Args {
		if i == l.args || a.Repeated {
			return &a
		}
	}
	return nil
}

func (l *line) addFlag(f Flag) {
	l.given = append(l.given, f.Name)
	if f.Value != "" {
		l.awaitingValue = &f
	}
}

func (f Flag) hasName(name string) bool {
	if f.Value == "" && name == "--no-"+f.Name {
		return true
	}
	return name == "--"+f.Name
}

func (l *line) addLong(word string) error {
	name, value, hasValue := strings.Cut(word, "=")
	flags := l.flags()
	i := slices.IndexFunc(flags, func(f Flag) bool { return f.hasName(name) })
	if i < 0 {
		return l.unknownFlag(name, name)
	}
	l.addFlag(flags[i])
	switch {
	case !hasValue:
		return nil
	case l.awaitingValue == nil:
		return fmt.Errorf("%s takes no value", name)
	}
	return l.addValue(value)
}

// addShort reads a word such as -v, -vy or -ojson.
func (l *line) addShort(word string) error {
	flags := l.flags()
	name, _, _ := strings.Cut(word, "=")
	isLongFlagWithOneDash := slices.ContainsFunc(flags, func(f Flag) bool { return f.hasName("-" + name) })
	if isLongFlagWithOneDash {
		return l.unknownFlag(name, name)
	}

	for at, letter := range word[1:] {
		if l.awaitingValue != nil && letter == '=' && len(l.awaitingValue.Choices) > 0 {
			return fmt.Errorf("write a space after -%s instead of =", l.awaitingValue.Short)
		}
		if l.awaitingValue != nil {
			return l.addValue(word[1+at:])
		}
		i := slices.IndexFunc(flags, func(f Flag) bool { return f.Short == string(letter) })
		if i < 0 {
			return l.unknownFlag("-"+string(letter), name)
		}
		l.addFlag(flags[i])
	}
	return nil
}

func (l *line) addValue(value string) error {
	f := l.awaitingValue
	l.awaitingValue = nil
	if len(f.Choices) > 0 && !slices.Contains(f.Choices, value) {
		return fmt.Errorf("--%s cannot be %.40q: use %s", f.Name, value, human.Either(f.Choices))
	}
	if _, err := strconv.ParseFloat(value, 64); f.IsNumber && err != nil {
		return fmt.Errorf("--%s: %.40q is not a number", f.Name, value)
	}
	return nil
}

// missing returns an error if the line cannot end here.
func (l *line) missing() error {
	c := l.command
	switch {
	case l.awaitingValue != nil:
		return fmt.Errorf("--%s needs a value: write --%[1]s=%s", l.awaitingValue.Name, l.awaitingValue.Value)
	case len(c.Commands) > 0:
		return fmt.Errorf("`%s` needs a command: %s", c.Path, human.Either(c.commandNames()))
	case l.args < len(c.Args) && c.Args[l.args].Required:
		return fmt.Errorf("<%s> is missing: write `%s`", c.Args[l.args].Name, c.usage())
	}
	for _, f := range c.Flags {
		if f.Required && !slices.Contains(l.given, f.Name) {
			return fmt.Errorf("--%s is missing: write `%s`", f.Name, c.usage())
		}
	}
	return nil
}
