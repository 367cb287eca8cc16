package pve

import (
	"fmt"
	"io"
	"log/slog"
)

// A Secret is a password, the secret of a token or a ticket. It is printed, logged and marshalled as ***.
type Secret struct {
	// If a Secret is in an unexported field of a struct, fmt does not call its method Format, but prints its fields. The value is behind a
	// pointer so that fmt then prints only an address.
	v *string
}

// NewSecret returns s as a Secret.
func NewSecret(s string) Secret { return Secret{&s} }

// Reveal returns the secret in plain text.
func (s Secret) Reveal() string {
	if s.v == nil {
		return ""
	}
	return *s.v
}

const secretMask = "***"

func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, secretMask) }

func (Secret) String() string { return secretMask }

func (Secret) MarshalText() ([]byte, error) { return []byte(secretMask), nil }

func (Secret) LogValue() slog.Value { return slog.StringValue(secretMask) }
