package pve

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/text/textfile"
)

// ErrTokenForm means that a text does not have the parts of an API token.
var ErrTokenForm = errors.New("expected USER@REALM!NAME=SECRET")

// ParseTokenFile returns the API token in a file as USER@REALM!NAME=SECRET. The file can have comments and empty lines. An error names the
// file and the line, but quotes no part of the token.
func ParseTokenFile(name string, data []byte) (string, error) {
	token := ""
	for i, line := range textfile.Lines(data) {
		if line == "" {
			continue
		}
		id, secret, err := ParseToken(line)
		// A second line after the token is an error. But if ParseToken has found a bad character in it, report that, which is more exact.
		hasBadCharacter := err != nil && !errors.Is(err, ErrTokenForm)
		if token != "" && !hasBadCharacter {
			err = fmt.Errorf("text after the token: %w in one line", ErrTokenForm)
		}
		if err != nil {
			return "", fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		token = id + "=" + secret
	}
	if token == "" {
		return "", fmt.Errorf("%s:1: %w, but the file has no token", name, ErrTokenForm)
	}
	return token, nil
}

// ParseToken returns the parts of USER@REALM!NAME=SECRET. It removes what people copy with a token: invisible characters, quotes
// around it or its parts, spaces around =, and the beginning of the HTTP header.
func ParseToken(text string) (id, secret string, err error) {
	text = textfile.Unquote(strings.TrimSpace(textfile.Clean([]byte(text))))
	text = strings.TrimPrefix(strings.TrimPrefix(text, "Authorization: "), "PVEAPIToken=")
	id, secret, _ = strings.Cut(text, "=")
	id = textfile.Unquote(strings.TrimSpace(id))
	secret = textfile.Unquote(strings.TrimSpace(secret))
	if cause := textfile.Cause(id + secret); cause != "" {
		return "", "", errors.New("the line " + cause)
	}

	isBadID := strings.ContainsFunc(id, unicode.IsSpace) || strings.ContainsAny(id, "\"`\\:")
	isHalfQuoted := strings.HasPrefix(id, "'") || strings.HasSuffix(id, "'")
	notInSecret := func(r rune) bool { return r <= ' ' || r > unicode.MaxASCII || strings.ContainsRune("\"'`\\;,<>", r) }
	switch {
	case secret == "", !strings.Contains(id, "!"):
		return "", "", ErrTokenForm
	case isBadID, isHalfQuoted:
		return "", "", fmt.Errorf("the ID of the token contains a space, a quote, a colon or a backslash: %w", ErrTokenForm)
	case strings.ContainsFunc(secret, notInSecret):
		return "", "", fmt.Errorf("the secret of the token contains other characters than letters, digits and -: %w", ErrTokenForm)
	}
	return id, secret, nil
}
