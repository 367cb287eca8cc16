package provision

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/ui"
)

// A Terminal asks the user. It also reads secrets from the environment and from files. It asks only once for the same secret.
type Terminal struct {
	In  *os.File
	Out io.Writer
	// When Stop is closed, Confirm and Ask return an empty answer, and an open Prompt fails. In must not be read after that. Stop may be nil.
	Stop <-chan struct{}

	mu          sync.Mutex
	asked       map[string]string
	interrupted bool // Stop has ended a Prompt
}

// Confirm asks a question. Only "yes" counts as yes. After a short form such as "y", it asks again.
func (t *Terminal) Confirm(question string) (bool, error) {
	if !ui.IsTerminal(t.In) {
		return false, errors.New("no terminal to ask for confirmation: use --yes")
	}
	fmt.Fprintf(t.Out, "%s Type yes to continue: ", question)
	for {
		answer, err := t.readAnswer()
		if answer == "yes" || !strings.HasPrefix(strings.ToLower(answer), "y") || err != nil {
			return answer == "yes", err
		}
		fmt.Fprint(t.Out, "Write the whole word in lower case, or no. Type yes to continue: ")
	}
}

// Ask asks a question, and returns the line that the user types.
func (t *Terminal) Ask(question string) (string, error) {
	if !ui.IsTerminal(t.In) {
		return "", errors.New("no terminal to ask for confirmation: use --yes")
	}
	fmt.Fprintf(t.Out, "%s: ", question)
	return t.readAnswer()
}

func (t *Terminal) readAnswer() (string, error) {
	line, err := t.readLine()
	if notice, ok := t.Out.(*ui.WaitNotice); ok {
		notice.Answered()
	}
	return strings.TrimSpace(line), err
}

// readLine returns the next line, or "" when Stop is closed. A read from a terminal cannot be canceled, so after Stop the reading goroutine
// stays until the program ends.
func (t *Terminal) readLine() (string, error) {
	type answer struct {
		line string
		err  error
	}
	answered := make(chan answer, 1)
	go func() {
		line, err := bufio.NewReader(t.In).ReadString('\n')
		answered <- answer{line, err}
	}()
	select {
	case a := <-answered:
		return a.line, a.err
	case <-t.Stop:
		fmt.Fprintln(t.Out)
		return "", nil
	}
}

// HostKeys returns a function that asks the user to confirm unknown SSH host keys. If accept is true, the function only prints the keys,
// and accepts them.
func (t *Terminal) HostKeys(accept bool) func([]nodes.HostKey) error {
	return func(keys []nodes.HostKey) error {
		what := "SSH host keys"
		check := "To check a key, run `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub`"
		if nodes.AreCertificates(keys) {
			what = "certificates"
			check = "To check a certificate, run `pvenode cert info`"
		}

		if accept {
			fmt.Fprintf(t.Out, "First connection to these machines. Their %s are accepted and saved:\n%s\n", what, nodes.KeyTable(keys))
			return nil
		}
		if !ui.IsTerminal(t.In) {
			return &nodes.UnknownHostsError{Keys: keys}
		}
		fmt.Fprintf(t.Out, "First connection to these machines. Their %s are not known yet:\n%s\n"+
			"%s on the console of the machine. The fingerprints must be equal.\n", what, nodes.KeyTable(keys), check)
		yes, err := t.Confirm("Are all keys correct?")
		if err == nil && !yes {
			err = fmt.Errorf("the %s were not confirmed: nothing was changed", what)
		}
		return err
	}
}

// Env implements spec.Resolver.
func (*Terminal) Env(name string) (string, bool) { return os.LookupEnv(name) }

// File implements spec.Resolver. It returns the first line of a file, and refuses a file that other users can read.
func (*Terminal) File(_ context.Context, path string) (string, error) {
	path = Home(path)
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()

	// Check the permissions of the open file, not of the path: the file at the path can be replaced between a check and the read.
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return "", fmt.Errorf("other users can read %s (mode %04o): run `chmod 600 %[1]s`", path, mode)
	}

	data, err := textfile.ReadRest(f, textfile.MaxConfig)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(textfile.Decode(data)) {
		// A secret can have any character, but these come from the encoding: a NUL byte, and the Ctrl-Z that ends a file of DOS.
		if i := strings.IndexAny(line, "\x00\x1a"); i >= 0 {
			return "", fmt.Errorf("%s:1: the line %s", path, textfile.Damage(line[i:i+1]))
		}
		return line, nil
	}
	return "", nil
}

// Prompt implements spec.Resolver. It does not show what the user types.
func (t *Terminal) Prompt(_ context.Context, text string) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v, ok := t.asked[text]; ok {
		return v, nil
	}
	if !ui.IsTerminal(t.In) {
		return "", errors.New("no terminal to ask for this secret: use env: or file: in the cluster file")
	}

	if t.interrupted {
		return "", operation.ErrInterrupted
	}

	fmt.Fprintf(t.Out, "%s: ", text)
	secret, err := t.readSecret()
	fmt.Fprintln(t.Out)
	if err != nil {
		return "", fmt.Errorf("read the secret from the terminal: %w", err)
	}
	if t.asked == nil {
		t.asked = map[string]string{}
	}
	t.asked[text] = string(secret)
	return t.asked[text], nil
}

// readSecret is readLine without the echo. If Stop was closed before, it still reads, because the cleanup of a command can need a login.
func (t *Terminal) readSecret() ([]byte, error) {
	fd := int(t.In.Fd())
	select {
	case <-t.Stop:
		return term.ReadPassword(fd)
	default:
	}
	withEcho, err := term.GetState(fd)
	if err != nil {
		return nil, err
	}

	type answer struct {
		secret []byte
		err    error
	}
	answered := make(chan answer, 1)
	go func() {
		secret, err := term.ReadPassword(fd)
		answered <- answer{secret, err}
	}()
	select {
	case a := <-answered:
		return a.secret, a.err
	case <-t.Stop:
		t.interrupted = true
		return nil, errors.Join(operation.ErrInterrupted, term.Restore(fd, withEcho))
	}
}

// Answered returns what the user has typed at an earlier Prompt with this text, or "". It does not ask.
func (t *Terminal) Answered(text string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.asked[text]
}

// forgetAnswers lets each Prompt ask again.
func (t *Terminal) forgetAnswers() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.asked)
}

// hasAsked reports whether the user has answered a Prompt with this text, also with an empty line.
func (t *Terminal) hasAsked(text string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, has := t.asked[text]
	return has
}
