package backup

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/text/textfile"
)

// NewKey writes a new key to a new file, and returns its public key.
func NewKey(path string) (public string, err error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, os.ErrExist) {
		return "", fmt.Errorf("%s already exists, and can be the only key to older archives; use another name", path)
	}
	if err != nil {
		return "", err
	}
	public = key.Recipient().String()
	_, err = fmt.Fprintf(f, "# public key: %s\n%s\n", public, key)
	return public, errors.Join(err, f.Close())
}

// hasSecretKey reports whether a secret key is anywhere in a text.
func hasSecretKey(text string) bool {
	return strings.Contains(strings.ToUpper(text), "AGE-SECRET-KEY-")
}

// ReadKey reads a key file.
func ReadKey(path string) ([]age.Identity, error) {
	data, err := textfile.Read(path, textfile.MaxConfig)
	if err != nil && hasSecretKey(path) { // do not return err, because it quotes the path
		return nil, errors.New("cannot read the key file, whose name looks like a secret key; use the name of the file that has the key")
	}
	if err != nil {
		return nil, err
	}
	lines := textfile.Lines(data) // tolerate the extra spaces and quotes of a key that was pasted from a mail
	for i, line := range lines {
		lines[i] = textfile.Unquote(line)
		if cause := textfile.Cause(lines[i]); cause != "" {
			return nil, fmt.Errorf("%s is not a key file: line %d %s", path, i+1, cause)
		}
	}
	ids, err := age.ParseIdentities(strings.NewReader(strings.Join(lines, "\n")))
	if err != nil {
		// Do not include err: it quotes the line, which can be a secret key.
		return nil, fmt.Errorf("%s is not a key file; create one with `quorate backup key` or age-keygen", path)
	}
	return ids, nil
}
