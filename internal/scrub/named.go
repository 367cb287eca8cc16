package scrub

import (
	"regexp"
	"strings"
)

// secretName matches the end of the name of a secret, such as cipassword, PBS_PASSWORD, client-key or tokenSecret.
const secretName = `(?i:pass(?:w(?:or)?[dt]s?|phrase|code)?|pwd?|secrets?|tokens?|ticket|keys?|credentials?|creds|psk|\bpin|\botp|community|signature|\bauth)` +
	`(?i:[_-]?(?:\d+|hash|value|data|base64|b64|string|plain|in|out))?`

var (
	nameHints = []string{"pass", "pw", "secret", "token", "ticket", "key", "cred", "psk", "pin", "otp", "community", "signature", "auth"}

	isSecretName = regexp.MustCompile(secretName + `$`)
	// named matches a name with what separates it from its value: NAME=, "NAME": , <NAME>, --NAME and a space.
	named = regexp.MustCompile(`(` + secretName + `)(?:\\*["']?[ \t]*(?:=>|[:=]|%3[AD])\s*|>)|` +
		`(?:^|[\s"'\[])--?[\w-]*?(` + secretName + `)(?:["',]*[ \t]+|["'],)`)
	// spoken matches a password in a sentence, or in a file such as .netrc.
	spoken = regexp.MustCompile(`(?i)(pass(?:word|wd|phrase)|\bsecret|\btoken|\bapi[ _-]?key)[ \t]+(?:value:? )?(?:(?:for|of) \S+ (?:is|was|to):? |(?:for|of) \S+: |(?:is|was|(?:set |changed )?to):? )?`)
	// prose matches words that follow such a name in messages of sshd, PAM, systemd and corosync.
	prose = regexp.MustCompile(`(?i)^(for|of|has|not|no|is|was|and|or|in|to|from|file|check|changed?|expired|required|requests?|authentication|agent|` +
		`incorrect|invalid|wrong|missing|empty|failed|timed|timeout|lost|loss|retransmits?|warning|hold)\b[.,:;]?(\s|$)`)

	quoted      = regexp.MustCompile(`^(?:\\"(?:[^\\]|\\[^"])*\\"|"(?:[^"\\]|\\.)*"|'(?:[^']|'\\'')*')(?:[^\s,;)\]}]*)`)
	firstWord   = regexp.MustCompile(`^\S+`)
	endOfPhrase = regexp.MustCompile(`\s--?[a-z][\w-]*(\s|=|$)|' failed: |\n`)
	harmless    = regexp.MustCompile(`^(\d{1,5}|\(\d+)(\s|$)`)
)

// findNamed finds the values that follow the name of a secret.
func findNamed(text string) (found []span) {
	if !containsAny(strings.ToLower(text), nameHints) {
		return nil
	}
	for _, m := range named.FindAllStringSubmatchIndex(text, -1) {
		name := text[max(m[2], m[4]):max(m[3], m[5])]
		if name != "PWD" || m[0] > 0 && text[m[0]-1] == '_' { // sudo logs the directory
			found = append(found, valueAt(text, m[1], name))
		}
	}
	for _, m := range spoken.FindAllStringSubmatchIndex(text, -1) {
		if !prose.MatchString(text[m[1]:]) {
			found = append(found, valueAt(text, m[1], text[m[2]:m[3]]))
		}
	}
	return found
}

// valueAt returns the value that begins at a place. A password can contain spaces, so without quotes it ends only at the next flag.
func valueAt(text string, from int, name string) span {
	rest, name := text[from:], strings.ToLower(name)
	if q := quoted.FindString(rest); q != "" {
		return span{from, from + len(q)}
	}
	if name == "token" && harmless.MatchString(rest) { // a timeout of corosync
		return span{}
	}
	isList := strings.HasPrefix(rest, "[") || strings.HasPrefix(rest, "{")
	if !isList && !containsAny(name, []string{"pass", "pw", "secret", "psk", "auth", "cred"}) {
		return span{from, from + len(firstWord.FindString(rest))}
	}
	if end := endOfPhrase.FindStringIndex(rest); end != nil {
		return span{from, from + end[0]}
	}
	return span{from, len(text)}
}
