package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/textfile"
)

// Files is the file system, for Expand.
type Files struct {
	Read   func(name string) ([]byte, error)
	Exists func(name string) bool
}

// HasFiles reports whether a word has the form @FILE.
func HasFiles(words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, "@") })
}

// Expand replaces each @FILE before "--" by the arguments in that file, and checks them. An error about a file has its name, the line and
// the flag. It never has a value, because that can be a secret.
func (p Program) Expand(words []string, files Files) ([]string, error) {
	e := expansion{line: &line{root: p.Root, command: p.Root}, files: files, places: map[string]string{}}
	for _, word := range words {
		if err := e.addWord(word); err != nil {
			return nil, e.line.withHelp(err)
		}
	}

	if err := e.valueMissingInFile(); err != nil {
		return nil, e.line.withHelp(err)
	}
	return e.words, nil
}

// An expansion is the state of Expand. A place is FILE:LINE, or "" for the command line.
type expansion struct {
	line   *line
	files  Files
	words  []string          // the result
	added  int               // how many words and values were added
	open   []string          // the files that are being read, the outermost first
	places map[string]string // where each flag was last given
}

// addWord adds a word of the command line.
func (e *expansion) addWord(word string) error {
	file, isFile := strings.CutPrefix(word, "@")
	if !isFile || e.line.onlyArgs {
		return e.add(word, "")
	}

	isValue := e.line.awaitingValue != nil
	err := e.addFile(file, "")
	if err != nil && isValue {
		return fmt.Errorf("%w\nTo pass the name of the file instead of its lines, remove the @", err)
	}
	return err
}

// addFile adds the arguments of a file that is named at a place.
func (e *expansion) addFile(name, place string) error {
	if slices.Contains(e.open, name) {
		return at(place, errors.New("the file includes itself: remove this line"))
	}
	data, err := e.files.Read(name)
	if err != nil {
		return at(place, fmt.Errorf("read the file after @: %w", withoutPathIfSecret(err, place)))
	}

	e.open = append(e.open, name)
	before := e.added
	for i, text := range splitLines(textfile.Decode(data)) {
		if err := e.addLine(text, fmt.Sprintf("%s:%d", name, i+1)); err != nil {
			return err
		}
	}
	e.open = e.open[:len(e.open)-1]

	if e.added == before {
		return fmt.Errorf("%s: the file has no argument: write one flag in each line, as --NAME=VALUE", name)
	}
	return nil
}

// withoutPathIfSecret removes the path from the error of a file that is named in another file, whose line may be a password.
func withoutPathIfSecret(err error, place string) error {
	if cause := errors.Unwrap(err); cause != nil && place != "" {
		return cause
	}
	return err
}

// addLine adds the argument in a line of a file, if it has one.
func (e *expansion) addLine(text, place string) error {
	typed := trim(text)
	isFlag := len(typed) > 1 && typed[0] == '-'
	awaited := e.line.awaitingValue
	switch {
	case strings.TrimSpace(text) == "", text[0] == '#':
		return nil
	case awaited != nil && awaited.IsText && text[0] != '-' && text[0] != '@':
		return e.addValue(text, place)
	case typed == "", typed[0] == '#', typed == "--": // kingpin ignores "--" in a file
		return nil
	case typed[0] == '@':
		_, name, _ := strings.Cut(text, "@")
		return e.addFile(e.path(name), place)
	case isFlag:
		return e.addFlagLine(text, place)
	case awaited != nil:
		return e.addValue(text, place)
	}
	return e.addArgument(text, place)
}

// addFlagLine adds a line that begins with a flag.
func (e *expansion) addFlagLine(text, place string) error {
	if e.line.awaitingValue != nil {
		return e.valueMissing()
	}

	name, rest := e.line.cutFlag(text)
	f, isKnown := e.line.findFlag(name)
	if !isKnown {
		return at(place, withCause(e.line.unknownFlag(name, name), text))
	}
	if err := e.add(name, place); err != nil {
		return err
	}

	value, hasEqualSign := strings.CutPrefix(rest, "=")
	switch {
	case f.Value == "" && e.line.hasFlag(rest):
		return at(place, secondFlag(name))
	case f.Value == "" && name[1] != '-' && beginsWithLetter(rest): // such as -vy
		return e.addFlagLine("-"+rest, place)
	case f.Value == "" && (typedValue(rest) != "" || beginsWithQuote(rest)):
		return at(place, fmt.Errorf("%s takes no value", name))
	case name[1] != '-' && typedValue(rest) != "": // such as -ojson or -o json
		return e.addValue(rest, place)
	case hasEqualSign:
		return e.addValue(value, place)
	case typedValue(rest) == "" && !beginsWithQuote(rest): // a switch, or the value is in the next line
		return nil
	case !beginsWithSpace(rest):
		return at(place, withCause(fmt.Errorf("write = between %s and its value", name), text))
	}

	value = strings.TrimPrefix(trim(rest), "=")
	if !f.IsText {
		return e.addValue(value, place)
	}
	if typedValue(value) != trim(value) {
		return at(place, fmt.Errorf("%s: quotes, # and \\ can be part of the text: write %[1]s=%s, where all after = is the text", name, f.Value))
	}
	return e.addValue(trim(value), place)
}

// addValue adds the value of the flag that was added last.
func (e *expansion) addValue(text, place string) error {
	f := e.line.awaitingValue
	value := text
	switch {
	case f.IsPath:
		value = e.path(text)
	case !f.IsText:
		value = typedValue(text)
	}

	if !f.IsText && e.line.hasFlag(value) && !e.files.Exists(value) {
		return at(place, secondFlag("--"+f.Name))
	}
	if err := f.Check(value); err != nil {
		return at(place, withCause(fmt.Errorf("--%s: %w", f.Name, err), value))
	}

	e.joinValue(f, value)
	return nil
}

// joinValue replaces the flag at the end of the result by --NAME=VALUE. Only in that form, the value can begin with - or @.
func (e *expansion) joinValue(f *Flag, value string) {
	last := e.words[len(e.words)-1]
	e.words = e.words[:len(e.words)-1]
	if switches := strings.TrimSuffix(last, f.Short); !strings.HasPrefix(last, "--") && switches != "-" { // such as -v of -vo
		e.words = append(e.words, switches)
	}

	e.words = append(e.words, "--"+f.Name+"="+value)
	e.added++
	e.line.awaitingValue = nil
}

// addArgument adds a line that is neither a flag nor its value.
func (e *expansion) addArgument(text, place string) error {
	value := typedValue(text)
	switch arg := e.line.nextArg(); {
	case e.line.command.child(value) != nil:
		return e.add(value, place)
	case len(e.line.command.Commands) > 0:
		return at(place, e.line.missing())
	case arg == nil:
		return at(place, withCause(errors.New("the line is not a flag: write --NAME=VALUE, or begin a comment with #"), text))
	case strings.HasPrefix(value, "-"), strings.HasPrefix(value, "@"):
		return at(place, errors.New("write the line without quotes"))
	case arg.IsPath:
		return e.add(e.path(text), place)
	case !arg.Accepts(value):
		return at(place, withCause(fmt.Errorf("the line is not a valid <%s>", arg.Name), value))
	}
	return e.add(value, place)
}

// path returns the path that a text means. A path can contain any character, so the text counts as it is if that file exists. A # begins
// a comment only after a closing quote, or after the name of a file that exists.
func (e *expansion) path(text string) string {
	value := typedValue(text)
	losesHash := strings.Count(value, "#") < strings.Count(text, "#")
	switch {
	case value == text, e.files.Exists(text):
		return text
	case losesHash && !beginsWithQuote(text) && value != "" && !e.files.Exists(value):
		return trim(text)
	}
	return value
}

// add adds a word to the result. If the word is from a file, the caller has checked that an error cannot quote a value.
func (e *expansion) add(word, place string) error {
	if strings.HasPrefix(word, "-") {
		if err := e.valueMissingInFile(); err != nil {
			return err
		}
	}

	known := len(e.line.given)
	if err := e.line.add(word); err != nil {
		return at(place, err)
	}
	e.words = append(e.words, word)
	e.added++

	for _, name := range e.line.given[known:] {
		first, isRepeated := e.places[name]
		if f, _ := e.line.findFlag("--" + name); isRepeated && !f.Repeated {
			return repeated(name, first, place)
		}
		e.places[name] = place
	}
	return nil
}

// valueMissing returns the error for a flag that has got no value, with the place of that flag.
func (e *expansion) valueMissing() error {
	return at(e.places[e.line.awaitingValue.Name], e.line.missing())
}

// valueMissingInFile is valueMissing if the last word is a flag from a file that needs a value. Otherwise it returns nil.
func (e *expansion) valueMissingInFile() error {
	if f := e.line.awaitingValue; f != nil && e.places[f.Name] != "" {
		return e.valueMissing()
	}
	return nil
}

func secondFlag(first string) error {
	return fmt.Errorf("another flag follows %s: write each flag in its own line", first)
}

// repeated returns the error for a flag that is given at two places.
func repeated(name, first, second string) error {
	switch {
	case first != "" && second != "":
		return fmt.Errorf("%s: --%s is also in %s: remove one of the lines", second, name, first)
	case first != "" || second != "":
		return fmt.Errorf("%s: --%s is also on the command line: remove this line", first+second, name)
	}
	return fmt.Errorf("--%s cannot be repeated", name)
}

// at puts a place before an error.
func at(place string, err error) error {
	if place == "" {
		return err
	}
	return fmt.Errorf("%s: %w", place, err)
}

// withCause adds to an error that the text has a character that looks like another, if it has one.
func withCause(err error, text string) error {
	if cause := textfile.Cause(text); cause != "" {
		return fmt.Errorf("%w\nThe line %s", err, cause)
	}
	return err
}
