package nodes

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/quorate/quorate/internal/text/atomicfile"
)

// ReplaceHostKey makes key the only key of its host in a known_hosts file. It is for a machine that was installed again. Lines with a
// wildcard or a marker stay, because they are also about other hosts.
func ReplaceHostKey(file string, key HostKey) error {
	target, err := filepath.EvalSymlinks(file) // the file is replaced, and a link to it must stay
	if errors.Is(err, fs.ErrNotExist) {
		return saveKeys(file, []HostKey{key})
	}
	if err != nil {
		return err
	}
	old, err := os.ReadFile(target)
	if err != nil {
		return err
	}

	var text bytes.Buffer
	for line := range bytes.Lines(old) {
		marker, names, _, _, _, err := ssh.ParseKnownHosts(line)
		field := strings.Join(names, ",")
		isOldKey := err == nil && marker == "" && !strings.ContainsAny(field, "*?") && KnownHostsField(field).Matches(key.name)
		if !isOldKey {
			text.Write(bytes.TrimSuffix(line, []byte("\n")))
			text.WriteByte('\n')
		}
	}
	text.WriteString(knownhosts.Line([]string{key.name}, key.key) + "\n")
	return atomicfile.Write(target, text.Bytes(), 0o600)
}
