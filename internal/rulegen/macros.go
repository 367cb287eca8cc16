package rulegen

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A macro is a text that several rules need. They call it as $name(argument, …).
type macro struct {
	Name       string
	Parameters []string // words in capitals, which stand for the arguments in Text
	Text       string
}

// A function implements a macro: it returns the text that replaces a call.
type function func(arguments []string) (string, error)

// maxDepth limits the nesting of macro calls. A deeper nesting is reported as a macro that calls itself.
const maxDepth = 10

var (
	callStart    = lazyregexp.New(`\$[a-z_]+\(`)
	capitalsWord = lazyregexp.New(`\b[A-Z]+\b`)
)

func (m macro) call(arguments []string) (string, error) {
	if len(arguments) != len(m.Parameters) {
		return "", fmt.Errorf("it needs the arguments (%s)", strings.Join(m.Parameters, ", "))
	}

	values := map[string]string{}
	for i, name := range m.Parameters {
		values[name] = arguments[i]
	}

	return capitalsWord.ReplaceAllStringFunc(strings.TrimSpace(m.Text), func(word string) string {
		if value, is := values[word]; is {
			return value
		}
		return word
	}), nil
}

// constant returns a function without arguments that always gives text.
func constant(text string) function { return macro{Text: text}.call }

// expand replaces each macro call in a text by its result, and expands the calls in that result too.
func expand(text string, functions map[string]function, depth int) (string, error) {
	if depth > maxDepth {
		return "", errors.New("a macro calls itself")
	}

	var out strings.Builder
	for {
		at := callStart.FindStringIndex(text)
		if at == nil {
			return out.String() + text, nil
		}
		name := text[at[0]+1 : at[1]-1]
		arguments, rest, closed := splitArguments(text[at[1]:])
		if !closed {
			return "", fmt.Errorf("$%s( has no closing bracket", name)
		}
		if functions[name] == nil {
			return "", fmt.Errorf("there is no macro $%s here", name)
		}

		result, err := functions[name](arguments)
		if err == nil {
			result, err = expand(result, functions, depth+1)
		}
		if err != nil {
			return "", fmt.Errorf("$%s: %w", name, err)
		}

		out.WriteString(text[:at[0]] + result)
		text = rest
	}
}

// splitArguments reads the text after the opening bracket of a call. Commas within brackets or quotes are part of an argument.
func splitArguments(text string) (arguments []string, rest string, closed bool) {
	depth, start := 0, 0
	var quote rune
	for i, c := range text {
		isClosingBracket := c == ')' || c == '}'
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"', c == '\'':
			quote = c
		case c == '(', c == '{':
			depth++
		case depth > 0 && isClosingBracket:
			depth--
		case depth == 0 && c == ',':
			arguments = append(arguments, strings.TrimSpace(text[start:i]))
			start = i + 1
		case c == ')':
			if last := strings.TrimSpace(text[start:i]); last != "" {
				arguments = append(arguments, last)
			}
			return arguments, text[i+1:], true
		}
	}
	return nil, "", false
}
