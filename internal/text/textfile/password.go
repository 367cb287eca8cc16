package textfile

import (
	"fmt"
	"net/url"
	"strings"
	"unicode"
)

// PasswordCause explains why a password differs from what its owner sees in an editor, or returns "". The explanation completes a
// sentence that begins with "the password".
func PasswordCause(password string) string {
	if damage := Damage(password); damage != "" {
		return damage
	}
	if strings.TrimSpace(password) != password {
		return "begins or ends with a space: remove it"
	}
	if Clean([]byte(password)) != password || strings.ContainsFunc(password, IsOddSpace) {
		return "contains an invisible character or a non-breaking space: type it again"
	}
	return ""
}

// LoginCause explains why the login in a URL would be refused or misread, or returns "". The explanation completes a sentence that begins
// with "the user or password". The login is secret, so at most one of its characters is quoted.
func LoginCause(address string) string {
	_, rest, _ := strings.Cut(address, "://")
	if end := strings.IndexAny(rest, "/?#"); end >= 0 {
		rest = rest[:end]
	}
	login := rest[:max(strings.LastIndex(rest, "@"), 0)]
	for _, r := range login {
		if r > unicode.MaxASCII || strings.ContainsRune(" \"<>[\\]^`{|}", r) {
			return fmt.Sprintf("contains the character %q: write %s for it", r, url.PathEscape(string(r)))
		}
	}
	decoded, err := url.PathUnescape(login)
	if err != nil || Damage(decoded) != "" || strings.ContainsFunc(decoded, unicode.IsControl) {
		return "contains a % that begins no code of a character: write %25 for %"
	}
	return ""
}
