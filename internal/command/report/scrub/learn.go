package scrub

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// LearnFile adds each line of a file as a secret, and also what Learn finds in it. It is for files that hold only secrets, such as the
// password of a storage.
func (s *Scrubber) LearnFile(text string) {
	for line := range strings.Lines(text) {
		s.Add(line)
	}
	s.Learn(text)
}

var (
	commentLine = lazyregexp.New(`(?m)^\s*#.*`)
	setting     = lazyregexp.New(`(?m)^[ \t]*"?([\w.@!-]+)"?[ \t]*[:= \t][ \t]*(.+?),?[ \t\r]*$`)
	// encoded matches the secrets of webhooks and the data of DNS plugins, which Proxmox VE stores as base64.
	encoded = lazyregexp.New(`(?m)(?:,value=|^\s*data )([A-Za-z0-9+/=]+)`)
)

// Learn adds the secrets in a file of settings: values whose name marks them as secret, API tokens, and the secret parts of URLs.
func (s *Scrubber) Learn(text string) {
	text = commentLine.ReplaceAllString(text, "") // comments often link to manuals, and parts of those URLs must not become secrets
	for _, m := range setting.FindAllStringSubmatch(text, -1) {
		name := m[1]
		value := strings.Trim(m[2], `"'`)
		if name == "token" && smallNumber.MatchString(value) { // corosync's token timeout, not a secret
			continue
		}
		isAPITokenID := strings.Contains(name, "!") // USER@REALM!NAME
		if endsWithSecretName.MatchString(name) || isAPITokenID || name == "login" {
			s.Add(value)
		}
	}
	for _, m := range encoded.FindAllStringSubmatch(text, -1) {
		if plain, err := base64.StdEncoding.DecodeString(m[1]); err == nil && len(plain) >= 8 {
			s.LearnFile(string(plain))
		}
	}
	for _, address := range anyURL.FindAllString(text, -1) {
		s.learnURL(strings.TrimRight(address, `",`))
	}
}

// commonParts are words in the URLs of notification services that are the same for all users, and so are not learned as secrets.
var commonParts = []string{
	"services", "webhook", "webhooks", "message", "messages", "telegram", "prometheus", "metrics", "notify", "alerts",
	"powerautomate", "automations", "direct", "workflows", "triggers", "manual", "invoke",
}

// learnURL adds the password, path segments and query values of a URL as separate secrets, because an error message of a service can quote
// one of them without the rest of the URL.
func (s *Scrubber) learnURL(address string) {
	u, err := url.Parse(address)
	if err != nil {
		return // nothing to learn; findURLs still scrubs the URL where it appears in full
	}

	password, _ := u.User.Password()
	s.Add(password)

	parts := strings.Split(u.Path, "/")
	for _, values := range u.Query() {
		parts = append(parts, values...)
	}
	if password == "" { // a user name without a password is often a token
		parts = append(parts, u.User.Username())
	}

	// Some notification services have a scheme of their own, and a token in place of the host.
	const minTokenLength = 12
	isHostAToken := !strings.HasPrefix(u.Scheme, "http") && !strings.Contains(u.Host, ".") && len(u.Host) >= minTokenLength
	if isHostAToken {
		parts = append(parts, u.Host)
	}

	const minPartLength = 6
	for _, part := range parts {
		if len(part) >= minPartLength && !slices.Contains(commonParts, part) {
			s.Add(part)
		}
	}
}
