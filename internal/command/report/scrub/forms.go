package scrub

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A form describes a secret that is recognized by its shape or context. The first group of the pattern is the secret. Regular expressions
// are slow for a long journal, so the pattern is tried only if the text, in lower case, contains one of the hints.
type form struct {
	hints   []string
	pattern *lazyregexp.Regexp
}

func newForm(hints, pattern string) form {
	return form{strings.Fields(hints), lazyregexp.New(pattern)}
}

// word matches one argument of a shell command, which can have quoted parts.
const word = `(?:"(?:[^"\\]|\\.)*"|'[^']*'|\S)+`

var forms = []form{
	newForm("private", `(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----(.*?)(?:-----END|$)`),
	newForm("age-secret", `(?i)AGE-SECRET-KEY-(\S+)`),
	// Tickets of Proxmox VE and of its Backup Server, also in URLs; their CSRF tokens; their API tokens.
	newForm(":: %3a%3a", `(?i)(?:PVE|PBS|PMG)[A-Z]*(?::|%3A)\S*?[0-9A-F]{8}(?:::|%3A%3A)([^\s"']+)`),
	newForm(":", `\b[0-9A-F]{8}:([A-Za-z0-9+/]{27,}=*)`),
	newForm("! %21", `(?i)(?:@|%40)[\w.-]+(?:!|%21)[\w.-]+(?:=|%3D)(\S+)`),
	newForm("== %3d", `(AQ[A-Za-z0-9+/%]{36,}(?:==|%3[Dd]))`),          // a key of Ceph
	newForm("$", `(\$(?:[1567y]|2[aby]|gy|apr1|argon2\w*)\$[^\s"']+)`), // the hash of a password
	// A JSON Web Token.
	newForm("eyj", `(eyJ[\w-]{8,}\.[\w-]+\.[\w-]*)`),
	newForm(":aa", `(\d{6,}:AA[\w-]{20,})`), // a bot of Telegram
	newForm("tk_ ghp_ github_pat_ glpat- xox akia", `\b((?:tk_|ghp_|github_pat_|glpat-|xox[a-z]-|AKIA)[\w-]{12,})`),
	// The key of a subscription.
	newForm("c- b- s- p- pom-", `\b(?:(?:pve\d+|pbs|pmg)[cbsp]|pom)-(?:arm-)?([0-9a-f]{10})\b`),
	newForm("authorization cookie", `(?i)(?:authorization|cookie)\\?["']?\s*[:=]\s*(.+)`),
	// USER:PASSWORD@HOST without a URL scheme. The pattern must not match the ID of a task, which ends in ":USER@REALM:".
	newForm("@", `(?:^|[\s='"(])[\w.-]+:([^\s:@]+)@(?:tcp\(|\[|[\w-]+[./]|[\w-]+:\d)`),
	newForm("hooks. /webhooks/ /bot ntfy. hc-ping", `(?:hooks\.[\w.]+/|/webhooks/|telegram\.org/bot|ntfy\.[\w.]+/|hc-ping\.com/)([^\s"']+)`),
	newForm("identified", `(?i)identified (?:with \S+ )?by (`+word+`)`),
	newForm("bearer", `(?i)\bbearer\s+(\S+)`),
	newForm("basic", `\bBasic ([A-Za-z0-9+/]{8,}=*)`),
	// Programs that take a password after a short flag such as -p, so that no name marks it as a secret.
	newForm("sshpass mysql mariadb ipmi redis-cli racadm mosquitto useradd usermod login",
		`\b(?:sshpass|mysql\w*|mariadb[\w-]*|ipmi[\w-]+|racadm|mosquitto_\w+|useradd|usermod|login)\b.*?\s-[pP]\s*(`+word+`(?:.*\s-P\s*`+word+`)?)`),
	newForm("redis-cli snmp", `\b(?:redis-cli|snmp\w+)\b.*?\s-[acAX]\s*(.+)`),
	newForm("fence_ upscmd upsrw", `\b(?:fence_\w+|upscmd|upsrw)\b.*\s-p\s*(`+word+`)`),
	newForm("ldap iscsiadm htpasswd", `\b(?:ldap\w+\b.*\s-w|iscsiadm\b.*password\S*\s+(?:-v|--value)|htpasswd\s+-\w*b\w*)[\s=]*(.+)`),
	newForm("-u", `\s(?:-[uU]|--user|--proxy-user)[\s=]*("[^"]*[:%][^"]*"|'[^']*[:%][^']*'|[^\s:%]+[:%]\S+)`),
	newForm("passwd cryptsetup sudo", `\b(?:echo|printf)\s+(.+?)\|\s*(?:chpasswd|passwd|smbpasswd|cryptsetup|sudo)`),
	newForm("config-key", `config-key["', ]+(?:set|put)\b(.+)`),
	// The notes and extra arguments of a guest are free text, which can contain anything.
	newForm("-description -args -comment -notes -sshkeys -env", `(?s)\s--?(?:description|args|comment|notes|sshkeys|env)[\s=]+(.+)`),
	// Unknown user names in failed logins, because people sometimes type their password at the prompt for the user name.
	newForm("invalid illegal", `(?i)(?:invalid|illegal) user (.+?)(?: from |\s\S+ port |$)`),
	newForm("such", `no such user \('(.*)'\)`),
	newForm("msg=", `\buser=(.*) msg=(?:no such user|value '|user name ')`),
	newForm("name", `value '(.*)' does not look like a valid user name`),
	newForm("name", `user name '(.*)' is too `),
	// The arguments of any program that sudo or cron has run.
	newForm("command=", `\bCOMMAND=\S+ (.+)`),
	newForm("cmd", `\) CMD \(\s*[\w/.-]*(.*)\)`),
}

var (
	mailAddress = lazyregexp.New(`[\w.+-]+@(?:[A-Za-z0-9-]+\.)+[A-Za-z]{2,}\b`)
	unitName    = lazyregexp.New(`\.(service|socket|timer|target|mount|slice|scope|path)$`)
)

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
}

// maxMatches limits the matches of one pattern in one text. Each match can scan to the end of the text, so without a limit the time would
// grow quadratically.
const maxMatches = 50

// findEach calls the function secret for each match of the pattern, and returns the spans that it gets back. If there are more than
// maxMatches, the whole rest of the text is treated as one secret.
func findEach(pattern *lazyregexp.Regexp, text string, secret func(match []int) span) (found []span) {
	for i, m := range pattern.FindAllStringSubmatchIndex(text, maxMatches+1) {
		if i == maxMatches {
			return append(found, span{m[0], len(text)})
		}
		found = append(found, secret(m))
	}
	return found
}

// findForms finds the secrets that match one of forms, and mail addresses. A systemd unit such as getty@tty1.service is no mail address.
func findForms(text string) (found []span) {
	lower := strings.ToLower(text)
	for _, f := range forms {
		if !containsAny(lower, f.hints) {
			continue
		}
		found = append(found, findEach(f.pattern, text, func(m []int) span { return span{m[2], m[3]} })...)
	}
	if strings.Contains(text, "@") {
		for _, m := range mailAddress.FindAllStringIndex(text, -1) {
			if !unitName.MatchString(text[m[0]:m[1]]) {
				found = append(found, span{m[0], m[1]})
			}
		}
	}
	return found
}

var (
	anyURL  = lazyregexp.New(`(?i)([a-z][a-z0-9+.-]*)(?::\\?/\\?/|%3A%2F%2F)(\S+)`)
	ownPath = lazyregexp.New(`^/(api2/|metrics|debian|api/v[12]/(alerts|write|query))[\w/.:@-]*`)
	urlHost = lazyregexp.New(`^[\w.\[\]:-]*`)
)

// findURLs finds the parts of URLs that can be secret: the login, and the path and query, because the path of a webhook is its password.
// The host and well-known API paths are kept. With an unknown scheme, as notification services use, even the host can be a token, so
// nothing is kept.
func findURLs(text string) (found []span) {
	if !containsAny(text, []string{":/", `:\/`, "%2F", "%2f"}) {
		return nil
	}

	for _, m := range anyURL.FindAllStringSubmatchIndex(text, -1) {
		scheme := strings.ToLower(text[m[2]:m[3]])
		from := m[4] // right after "://"
		withoutPunctuation := strings.TrimRight(text[from:m[5]], `"'):,.`)
		to := from + len(withoutPunctuation)
		if !slices.Contains([]string{"http", "https", "tcp", "nbd", "iscsi", "nfs", "ldap", "ldaps"}, scheme) {
			found = append(found, span{from, to})
			continue
		}

		if at := strings.LastIndex(text[from:to], "@"); at >= 0 {
			found = append(found, span{from, from + at})
			from += at + 1
		}

		from += len(urlHost.FindString(text[from:to]))
		from += len(ownPath.FindString(text[from:to]))
		if strings.HasPrefix(text[from:to], "/") || strings.HasPrefix(text[from:to], "?") {
			from++
		}
		found = append(found, span{from, to})
	}
	return found
}

// findRandom finds words that look generated: base64, UUIDs, and long words with digits.
func findRandom(text string) (found []span) {
	// Blank out the paths of disks. The length stays the same, so that the positions still fit the original text.
	text = diskPath.ReplaceAllStringFunc(text, func(path string) string { return strings.Repeat(" ", len(path)) })

	from := 0 // the start of the current word
	for i := 0; i <= len(text); i++ {
		if i < len(text) && isWordByte(text[i]) {
			continue
		}

		word := text[from:i]
		if looksRandom(word) {
			found = append(found, span{from, i})
		} else if len(word) >= minLongID {
			for _, m := range longID.FindAllStringIndex(word, -1) {
				if strings.ContainsAny(word[m[0]:m[1]], "0123456789") {
					found = append(found, span{from + m[0], from + m[1]})
				}
			}
		}
		from = i + 1
	}
	return found
}

// minLongID is the length of the shortest text that longID matches.
const minLongID = 24

// isWordByte reports whether a byte is a letter, a digit, or one of the signs that base64 uses.
func isWordByte(c byte) bool {
	return classOf(c) != other || strings.IndexByte("+/_-", c) >= 0
}

// diskPath matches the name of a disk with its serial number. Such a name looks generated, but is kept, because it says which disk has
// failed.
var diskPath = lazyregexp.New(`(/dev/disk/by-id/|\bvdev=(ata|nvme|scsi|usb|wwn)-)[\w.-]+`)

// longID matches a long run of letters and digits, or a UUID. All UUIDs are removed, because the secret of an API token is a UUID.
var longID = lazyregexp.New(`[0-9A-Za-z]{24,}|(?i:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})`)

type class int

const (
	other class = iota
	lowerCase
	upperCase
	digit
)

func classOf(c byte) class {
	switch {
	case c >= 'a' && c <= 'z':
		return lowerCase
	case c >= 'A' && c <= 'Z':
		return upperCase
	case c >= '0' && c <= '9':
		return digit
	}
	return other
}

// looksRandom reports whether a word looks like base64. It counts how often neighboring characters change between lower case, upper case
// and digits. In base64 that happens at about 6 of 10 positions, and in names and paths much less often.
func looksRandom(word string) bool {
	const (
		minLength              = 20
		minLengthWithoutDigits = 40
		minLettersOfEachCase   = 3
		minChangePercent       = 33
	)
	if len(word) < minLength {
		return false
	}

	var count [digit + 1]int // by class
	changes := 0
	previous := other
	for i := range len(word) {
		c := classOf(word[i])
		count[c]++
		if c != other && previous != other && c != previous {
			changes++
		}
		previous = c
	}

	if count[lowerCase] < minLettersOfEachCase || count[upperCase] < minLettersOfEachCase {
		return false
	}
	if count[digit] == 0 && len(word) < minLengthWithoutDigits {
		return false
	}
	return changes*100 >= len(word)*minChangePercent
}
