package acceptance

import (
	"bufio"
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

// A transcript is what a user has seen and done in a terminal.
type transcript struct {
	text    string
	answers int
	took    time.Duration
	err     error
}

// answerTo returns what a user types if the last line of the terminal is a question.
func answerTo(line string) (answer string, isQuestion bool) {
	switch {
	case strings.HasSuffix(line, "Type yes to continue: "):
		return "yes", true
	case strings.HasPrefix(line, "Which cluster") && strings.HasSuffix(line, ": "):
		return "lab", true
	case strings.HasPrefix(strings.ToLower(line), "password") && strings.HasSuffix(line, ": "):
		return rootPassword, true
	}
	return "", false
}

// controlSequences matches colors, and each line that the terminal has overwritten.
var controlSequences = regexp.MustCompile(`[^\n]*\r\x1b\[K|\x1b\[[0-9;?]*[a-zA-Z]|\r`)

// typeCommand runs a command line in a terminal of the machine, and answers its questions.
func (s *connectSite) typeCommand(t *testing.T, command string) (result transcript) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()

	cmd := s.rootCommand(ctx, "script", "--quiet", "--flush", "--return", "--echo=never", "--command", command, "/dev/null")
	cmd.Stderr = t.Output()
	keyboard, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if inputErr != nil || outputErr != nil {
		t.Fatal(inputErr, outputErr)
	}
	began := time.Now()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer context.AfterFunc(ctx, func() { _ = output.Close() })()

	var text []byte
	lineStart := 0
	for screen := bufio.NewReader(output); ; {
		b, err := screen.ReadByte()
		if err != nil {
			break
		}
		text = append(text, b)
		if b == '\n' {
			lineStart = len(text)
		}
		if b != ' ' {
			continue
		}

		if answer, isQuestion := answerTo(controlSequences.ReplaceAllString(string(text[lineStart:]), "")); isQuestion {
			fmt.Fprintln(keyboard, answer)
			result.answers++
			text = append(text, '\n')
			lineStart = len(text)
		}
	}

	result.err = cmd.Wait()
	result.took = time.Since(began).Round(time.Second)
	result.text = controlSequences.ReplaceAllString(string(text), "")
	t.Logf("\n# %s\n%s", command, result.text)
	return result
}

// mustType is typeCommand for a command that must succeed.
func (s *connectSite) mustType(t *testing.T, command string) transcript {
	t.Helper()
	result := s.typeCommand(t, command)
	if result.err != nil {
		t.Fatalf("%s: %v", command, result.err)
	}
	return result
}

// firstGroup returns the first group of a pattern.
func firstGroup(t *testing.T, text, pattern string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("nothing matches %s in:\n%s", pattern, text)
	}
	return found[1]
}
