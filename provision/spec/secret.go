package spec

import (
	"fmt"
	"io"
	"log/slog"
)

// SecretFile returns a Secret that is read from the first line of a file. Other users must not be able to read the file.
func SecretFile(path string) Secret { return Secret{"file", path} }

// Source returns the place of the secret for messages, such as "environment variable X".
func (s Secret) Source() string {
	switch s.kind {
	case "env":
		return "environment variable " + s.place
	case "file":
		return "file " + s.place
	case "prompt":
		return "a prompt"
	}
	return "nowhere"
}

// redacted is printed instead of a Secret. A Secret only says where the secret is, but a user may have written the secret itself there by
// mistake.
const redacted = "***"

// String returns ***.
func (Secret) String() string { return redacted }

// GoString returns ***.
func (Secret) GoString() string { return redacted }

// Format writes *** for every verb.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// MarshalJSON returns "***".
func (Secret) MarshalJSON() ([]byte, error) { return []byte(`"` + redacted + `"`), nil }

// MarshalYAML returns ***. [Marshal] does not use it: in a cluster file, it writes where the secret is.
func (Secret) MarshalYAML() (any, error) { return redacted, nil }

// LogValue returns *** for log/slog.
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }
