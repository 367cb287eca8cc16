package scrub

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// secretName matches the end of the name of a secret, such as cipassword, PBS_PASSWORD, client-key or tokenSecret.
const secretName = `(?i:pass(?:w(?:or)?[dt]s?|phrase|code)?|pwd?|secrets?|tokens?|ticket|keys?|credentials?|creds|psk|\bpin|\botp|community|signature|session_?id|\bauth)` +
	`(?i:[_-]?(?:\d+|id|hash|value|data|base64|b64|string|plain|in|out))?`

var (
	nameHints = []string{"pass", "pw", "secret", "token", "ticket", "key", "cred", "psk", "pin", "otp", "community", "signature", "sessionid", "session_id", "auth"}

	endsWithSecretName = lazyregexp.New(secretName + `$`)
	// namedSecret matches the name of a secret up to the start of its value. The first group is the name in NAME=, "NAME": or <NAME>. The
	// second group is the name in a flag, --NAME followed by a space.
	namedSecret = lazyregexp.New(`(` + secretName + `)(?:\\*["']?[ \t]*(?:=>|[:=]|%3[AD])\s*|>)|` +
		`(?:^|[\s"'\[])--?[\w-]*?(` + secretName + `)(?:["',]*[ \t]+|["'],)`)
	// secretInSentence matches the words that introduce a password in a sentence ("the password for root is "), or in a file such as
	// .netrc.
	secretInSentence = lazyregexp.New(`(?i)(pass(?:word|wd|phrase)|_pass|\w\wpw|\bsecret|\btoken|\bticket|\bapi[ _-]?key)[ \t]+(?:value:? |id: )?(?:(?:for|of) (?:\S+ ){1,3}?(?:is|was|to):? |(?:for|of) (?:\S+ ){0,2}?\S+: |(?:is|was|(?:set |changed )?to):? )?`)
	// prose matches ordinary words that follow "password" or "token" in messages of sshd, PAM, systemd and corosync, as in "password
	// expired". Such a word is not the secret.
	prose = lazyregexp.New(`(?i)^(for|of|has|not|no|is|was|and|or|in|to|from|file|check|changed?|expired|required|requests?|authentication|agent|` +
		`unable|could|incorrect|invalid|wrong|missing|empty|failed|timed|timeout|lost|loss|retransmits?|warning|hold)\b[.,:;]?(\s|$)`)

	quoted      = lazyregexp.New(`^(?:\\"(?:[^\\]|\\[^"])*\\"|"(?:[^"\\]|\\.)*"|'(?:[^']|'\\'')*')(?:[^\s,;)\]}]*)`)
	firstWord   = lazyregexp.New(`^\S+`)
	nextFlag    = lazyregexp.New(`\s--?[a-z][\w-]+(\s|=|$)`)
	smallNumber = lazyregexp.New(`^(\d{1,5}|\(\d+)(\s|$)`)
)

// findNamed finds the values that follow the name of a secret.
func findNamed(text string) (found []span) {
	if !containsAny(strings.ToLower(text), nameHints) {
		return nil
	}

	found = findEach(namedSecret, text, func(m []int) span {
		isFlag := m[4] >= 0
		name := text[max(m[2], m[4]):max(m[3], m[5])] // only one of the two groups has matched; the other has the positions -1
		before, after := text[:m[1]], text[m[1]:]

		isDirectory := name == "PWD" && strings.HasPrefix(after, "/") // sudo logs the working directory as PWD=
		isLoginError := strings.HasSuffix(before, " /access/ticket: ")
		isAuthMessage := name == "auth" && prose.MatchString(after)
		if isDirectory || isLoginError || isAuthMessage || isCause(name, before, after) {
			return span{}
		}
		return valueAt(text, m[1], name, isFlag)
	})

	inSentences := findEach(secretInSentence, text, func(m []int) span {
		name := text[m[2]:m[3]]
		after := text[m[1]:]
		if prose.MatchString(after) || statement.MatchString(after) {
			return span{}
		}
		const isArgument = true // the value ends at the next flag
		return valueAt(text, m[1], name, isArgument)
	})
	return append(found, inSentences...)
}

// valueAt returns the span of the secret value that begins at from. A quoted value ends at its closing quote, and a key or token at
// the next space. A password or a list can contain spaces, so it reaches to the end of the line. If isArgument is true, it ends
// earlier, at the next flag.
func valueAt(text string, from int, name string, isArgument bool) span {
	rest := text[from:]
	name = strings.ToLower(name)
	if q := quoted.FindString(rest); q != "" {
		return span{from, from + len(q)}
	}
	if name == "token" && smallNumber.MatchString(rest) { // corosync's token timeout, not a secret
		return span{}
	}

	isList := strings.HasPrefix(rest, "[") || strings.HasPrefix(rest, "{")
	if !isList && !canHaveSpaces(name) {
		return span{from, from + len(firstWord.FindString(rest))}
	}

	rest, _, _ = strings.Cut(rest, "\n")
	rest, _, _ = strings.Cut(rest, "' failed: ") // keep the cause in Proxmox VE's "command '…' failed: CAUSE"
	if next := nextFlag.FindStringIndex(rest); next != nil && isArgument {
		rest = rest[:next[0]]
	}
	return span{from, from + len(rest)}
}

// canHaveSpaces reports whether a secret with this name can be several words.
func canHaveSpaces(name string) bool {
	return containsAny(strings.ToLower(name), []string{"pass", "pw", "secret", "psk", "auth", "cred"})
}
