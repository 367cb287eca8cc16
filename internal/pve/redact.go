package pve

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// minTokenSecret is the length below which a secret may occur in a reply by chance. Proxmox VE makes secrets of 36 characters.
const minTokenSecret = 16

// redact masks the secrets of the client and of a request's credential in a text. The error of a server or a proxy may quote them.
func (a *auth) redact(text string, sent credential) string {
	a.mu.Lock()
	have := a.have
	a.mu.Unlock()

	for _, secret := range []string{sent.tokenSecret(), sent.ticket, sent.csrf, a.Password.Reveal(), have.ticket, have.csrf} {
		if secret != "" {
			text = secretPattern(secret).ReplaceAllLiteralString(text, secretMask)
		}
	}
	return text
}

// tokenSecret returns the secret of the API token, or "" for a ticket.
func (c credential) tokenSecret() string {
	_, secret, _ := strings.Cut(c.token, "=")
	return secret
}

// redactReply masks the secret of the API token in the body of a successful reply.
func (c credential) redactReply(body []byte) []byte {
	secret := c.tokenSecret()
	if len(secret) < minTokenSecret {
		return body
	}

	// Each form of the secret has its first letters and digits unchanged. Without them, the pattern need not be compiled.
	plainStart := strings.TrimSuffix(secret, strings.TrimLeftFunc(secret, isNeverEscaped))
	if !bytes.Contains(body, []byte(plainStart)) {
		return body
	}

	pattern := secretPattern(secret)
	if !pattern.Match(body) { // saves the copy of a large reply
		return body
	}
	return pattern.ReplaceAllLiteral(body, []byte(secretMask))
}

// secretPattern matches a secret, also if it is URL-escaped once or several times. Servers differ in the characters that they escape,
// but all keep ASCII letters and digits.
func secretPattern(secret string) *regexp.Regexp {
	var pattern strings.Builder
	for _, r := range secret {
		switch {
		case isNeverEscaped(r):
			pattern.WriteRune(r)
		case r == ' ':
			pattern.WriteString(`(?:[ +]|%(?:25)*20)`)
		default:
			fmt.Fprintf(&pattern, "(?:(?i:%s)|%s)", escapedPattern(r), regexp.QuoteMeta(string(r)))
		}
	}
	return regexp.MustCompile(pattern.String())
}

func isNeverEscaped(r rune) bool {
	return r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
}

// escapedPattern matches the bytes of r in the form %2F. Each further escaping turns % into %25.
func escapedPattern(r rune) string {
	var pattern strings.Builder
	for _, b := range []byte(string(r)) {
		fmt.Fprintf(&pattern, "%%(?:25)*%02x", b)
	}
	return pattern.String()
}
