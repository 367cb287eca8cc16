package spec

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Bytes is a size: a number of bytes, a number with a unit such as 8G (powers of 1024, as in Proxmox VE), or with a unit
// such as 960GB (powers of 1000, as on the label of a disk).
type Bytes int64

// MiB is an amount of memory: a number of MiB, or a size such as 2G.
type MiB int64

// Value is the value of a Ceph option. It is text, even if it looks like a number.
type Value string

const (
	kibi = 1 << 10
	mebi = 1 << 20
	gibi = 1 << 30
	tebi = 1 << 40
)

var units = map[string]float64{
	"": 1, "B": 1,
	"K": kibi, "KI": kibi, "KIB": kibi, "KB": 1e3,
	"M": mebi, "MI": mebi, "MIB": mebi, "MB": 1e6,
	"G": gibi, "GI": gibi, "GIB": gibi, "GB": 1e9,
	"T": tebi, "TI": tebi, "TIB": tebi, "TB": 1e12,
}

// ParseBytes reads a size such as 8G. A number without a unit is in bytes, as in the configuration of Proxmox VE.
func ParseBytes(s string) (Bytes, error) {
	number := strings.TrimRight(s, "BKMGTibkmgt")
	factor, ok := units[strings.ToUpper(s[len(number):])]
	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	// The limit of 2^62 is well below the largest int64, near which a float64 is too inexact for the comparison. !(n >= 0) also refuses
	// NaN.
	if !ok || err != nil || !(n >= 0) || n*factor > 1<<62 {
		return 0, fmt.Errorf("%q is not a size such as 512M, 8G or 960GB", s)
	}
	return Bytes(n * factor), nil
}

// String returns the size with the largest unit that needs no fraction.
func (b Bytes) String() string {
	unit := ""
	for _, next := range []string{"K", "M", "G", "T"} {
		if b == 0 || b%kibi != 0 {
			break
		}
		b /= kibi
		unit = next
	}
	return strconv.FormatInt(int64(b), 10) + unit
}

// UnmarshalText implements encoding.TextUnmarshaler. It refuses a number below 1 MiB without a unit, because someone who writes 40 means 40
// GiB and not 40 bytes.
func (b *Bytes) UnmarshalText(text []byte) (err error) {
	*b, err = ParseBytes(string(text))
	_, numberErr := strconv.ParseFloat(string(text), 64)
	lacksUnit := numberErr == nil
	if lacksUnit && *b > 0 && *b < mebi {
		return errNoUnit
	}
	return err
}

var errNoUnit = errors.New("the size has no unit")

// MarshalText implements encoding.TextMarshaler.
func (b Bytes) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (m *MiB) UnmarshalText(text []byte) error {
	s := string(text)
	if n, err := strconv.ParseInt(s, 10, 32); err == nil && n >= 0 {
		*m = MiB(n)
		return nil
	}
	b, err := ParseBytes(strings.TrimRight(s, "Bb")) // drop the B, because 4GB of memory means 4 GiB
	if err != nil || b%mebi != 0 {
		return fmt.Errorf("%q is not an amount of memory such as 2048 (MiB) or 2G", s)
	}
	*m = MiB(b / mebi)
	return nil
}

// MarshalText implements encoding.TextMarshaler.
func (m MiB) MarshalText() ([]byte, error) { return strconv.AppendInt(nil, int64(m), 10), nil }

// Secret is the place of a secret: an environment variable, a file or a prompt. The cluster file never contains the
// secret itself.
type Secret struct{ kind, place string }

// SecretEnv returns a Secret that is read from an environment variable.
func SecretEnv(name string) Secret { return Secret{"env", name} }

// SecretPrompt returns a Secret for which the user is asked with a text.
func SecretPrompt(text string) Secret { return Secret{"prompt", text} }

// IsZero returns whether no place of a secret is given.
func (s Secret) IsZero() bool { return s == Secret{} }

// A Resolver reads secrets from the environment, from files and from the terminal.
type Resolver interface {
	// Env returns an environment variable, and whether it is set.
	Env(name string) (string, bool)
	// File returns the content of a file. It refuses a file that other users can read.
	File(ctx context.Context, path string) (string, error)
	// Prompt asks the user. It fails if there is no terminal.
	Prompt(ctx context.Context, text string) (string, error)
}

// ErrNoSecret is the error of Resolve for a Secret without a place.
var ErrNoSecret = errors.New("no secret given")

// ErrNotSet is wrapped by the error about a secret whose environment variable is missing.
var ErrNotSet = errors.New("is not set")

// Resolve reads the secret. Its errors say where the secret was looked for, but never contain the secret.
func (s Secret) Resolve(ctx context.Context, r Resolver) (value string, err error) {
	switch s.kind {
	case "env":
		var ok bool
		if value, ok = r.Env(s.place); !ok {
			return "", fmt.Errorf("environment variable %s %w: export it, or use file: or prompt: in the cluster file", s.place, ErrNotSet)
		}
	case "file":
		value, err = r.File(ctx, s.place)
	case "prompt":
		value, err = r.Prompt(ctx, s.place)
	default:
		err = ErrNoSecret
	}

	value = strings.TrimRight(value, "\r\n")
	if value == "" && err == nil {
		place := "the prompt"
		switch s.kind {
		case "env":
			place = "environment variable " + s.place
		case "file":
			place = "file " + s.place
		}
		err = fmt.Errorf("the secret from %s is empty", place)
	}
	return value, err
}
