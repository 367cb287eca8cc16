package notify

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/textfile"
)

// ParseNotify parses a notify file. Each line has one address: a shoutrrr URL, or e-mail addresses separated by commas. The word `page`,
// `day` or `heartbeat` before an address restricts it to those messages, and a word such as `tag:web` to the guests of a [Team]. An error
// has the number of the line, but not the address, which can be secret.
func ParseNotify(text string) ([]Address, error) {
	var out []Address
	for n, line := range textfile.Lines([]byte(text)) {
		if line == "" {
			continue
		}
		a, err := parseLine(line)
		if err == nil {
			err = a.CheckTopic()
		}
		// Reject a user or password that would be misread, for example because of an unescaped character. This check is not in parseLine,
		// because ParseInstalled must not apply it: an installed address can work with a password that is not UTF-8, and must keep working.
		if cause := textfile.LoginCause(a.URL); cause != "" && textfile.Cause(a.withoutFreeText()) == "" {
			err = errors.New("the user or password " + cause)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
		out = append(out, a)
	}
	return out, nil
}

// ParseInstalled parses the notify file of an installed pager, which an earlier version may have written. One bad line must not stop the
// messages to the other addresses. So a bad line becomes an address with a Problem, and the others keep their numbers.
func ParseInstalled(text string) []Address {
	var out []Address
	for n, line := range textfile.Lines([]byte(text)) {
		if line == "" {
			continue
		}
		out = append(out, parseInstalledLine(n+1, line))
	}
	return out
}

func parseInstalledLine(number int, line string) Address {
	a, err := parseLine(line)
	if err != nil {
		a.problem = fmt.Sprintf("line %d of %s: %v", number, pager.NotifyFile, err)
	}
	return a
}

// parseLine parses one line of a notify file, as textfile.Lines returns it. Even with an error, it returns what it has read of the address.
func parseLine(line string) (Address, error) {
	a, words, prefixErr := cutPrefixes(strings.Fields(textfile.Unquote(line)))
	a.URL = textfile.Unquote(strings.Join(words, " "))

	if cause := textfile.Cause(a.withoutFreeText()); cause != "" {
		return a, errors.New("the line " + cause)
	}
	if strings.HasPrefix(line, "```") {
		return a, errors.New("the line belongs to Markdown: remove it")
	}
	if prefixErr != nil {
		return a, prefixErr
	}
	if len(words) != 1 {
		return a, errors.New("write one address in a line; only page, day, heartbeat, tag:TAG or pool:POOL may stand before it")
	}
	if a.isMail() && strings.ContainsFunc(a.URL, isInvalidInMail) {
		at := strings.IndexFunc(a.URL, isInvalidInMail)
		character, _ := utf8.DecodeRuneInString(a.URL[at:])
		return a, fmt.Errorf("the e-mail address contains the character %U: remove it", character)
	}
	if hasLoneQuote(a.withoutFreeText()) {
		return a, errors.New("the line contains a quote without its partner: remove it")
	}

	if a.isMail() { // drop a full stop that was copied from the end of a sentence
		a.URL = strings.ReplaceAll(strings.TrimSuffix(a.URL, "."), ".,", ",")
	}
	return a, a.check()
}

// cutPrefixes reads the words before the address of a line, and returns the others.
func cutPrefixes(words []string) (a Address, rest []string, err error) {
	receivers := []string{pager.PageReceiver, pager.DayReceiver, pager.HeartbeatReceiver}
	for ; len(words) > 0; words = words[1:] {
		switch word := words[0]; {
		case len(words) > 1 && a.For == "" && slices.Contains(receivers, strings.ToLower(word)):
			a.For = strings.ToLower(word)
		case !isTeamWord(word) && a.IsForTeam() && a.IsHeartbeat():
			return a, words, errors.New("the heartbeat belongs to no team: remove the tag or the pool")
		case !isTeamWord(word):
			return a, words, nil
		case a.IsForTeam():
			return a, words, errors.New("a line has one tag or one pool: repeat the address in a line for each")
		default:
			if a.Team, err = parseTeam(word); err != nil {
				return a, words, err
			}
		}
	}
	return a, nil, errors.New("the line has no address: write it after the team, as in tag:web ADDRESS")
}

// freeTextOptions matches the options of an address whose values are free text, such as a title or the name of a channel.
var freeTextOptions = regexp.MustCompile(`(?i)[?&](title|subject|fromname|botname|username|tags|actions|stream|topic|channel|devices?|` +
	`group|category|filename|source|client|description|note|entity|alias|details|value\d|\$[^=&]*)=[^&]*`)

// hasLoneQuote returns whether an address has a single quotation mark at its start or end, which was probably copied by mistake.
func hasLoneQuote(address string) bool {
	inner := strings.Trim(address, "\"'`")
	return len(address)-len(inner) == 1 && !strings.ContainsAny(inner, "\"'`")
}

// isInvalidInMail returns whether a character is non-ASCII punctuation or a symbol, such as a typographic quote. No e-mail address has one.
func isInvalidInMail(r rune) bool {
	return r > unicode.MaxASCII && !unicode.In(r, unicode.L, unicode.M, unicode.N)
}

// withoutFreeText returns the URL without its free-text options. The checks for stray characters skip these, because any character is valid
// there.
func (a Address) withoutFreeText() string { return freeTextOptions.ReplaceAllString(a.URL, "") }

// Upgraded returns the address in the form that this version writes. The first release stored an e-mail address as an smtp:// URL of the
// local mail server, with a sender that many servers refuse because it has no full domain. Such a URL becomes the plain e-mail address.
func (a Address) Upgraded() Address {
	u, err := url.Parse(a.URL)
	if err != nil || a.problem != "" {
		return a
	}

	from := u.Query().Get("from")
	to := u.Query().Get("to")
	oldOptions := url.Values{"from": {from}, "to": {to}, "auth": {"None"}, "encryption": {"None"}, "starttls": {"No"}}
	isOldForm := a.URL == "smtp://127.0.0.1:25/?"+oldOptions.Encode() && strings.HasPrefix(from, "quorate@")

	plain := Address{For: a.For, Team: a.Team, URL: to}
	if isOldForm && plain.isMail() && plain.check() == nil {
		return plain
	}
	return a
}

// Addresses parses the values of --notify. Each is an e-mail address, ntfy://HOST/TOPIC, or the path of a notify file. An address that can
// contain a secret is accepted only in a file. heartbeat is the URL of the heartbeat service, or "".
func Addresses(entries []string, heartbeat string, read func(path string) ([]byte, error)) ([]Address, error) {
	var out []Address
	for _, entry := range entries {
		more, err := readEntry(entry, read)
		if err != nil {
			return nil, err
		}
		out = append(out, more...)
	}
	if heartbeat != "" {
		a := Address{For: pager.HeartbeatReceiver, URL: heartbeat}
		if err := a.check(); err != nil {
			return nil, err
		}
		out = append(out, a)
	}
	return out, nil
}

// readEntry returns the addresses that one value of --notify stands for.
func readEntry(entry string, read func(path string) ([]byte, error)) ([]Address, error) {
	address := entry
	if words := strings.Fields(entry); slices.ContainsFunc(words, isTeamWord) {
		_, rest, err := cutPrefixes(words)
		if err != nil {
			return nil, err
		}
		address = strings.Join(rest, " ")
	}

	isTopic := strings.HasPrefix(address, "ntfy://") && !strings.Contains(address, "@")
	isMail := strings.Contains(address, "@") && !strings.ContainsAny(address, ":/")
	kind := Address{URL: address}.Kind()
	switch {
	case isTopic, isMail:
		all, err := ParseNotify(entry)
		if isTopic { // a topic is a secret
			entry = "the address of ntfy"
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", entry, errors.Unwrap(err)) // Unwrap drops the line number, as there is no file
		}
		if len(all) == 0 {
			return nil, fmt.Errorf("%s: not an address", entry)
		}
		return all, nil
	case strings.HasPrefix(address, "https://") && kind != "teams", strings.HasPrefix(address, "http://"):
		return nil, Address{URL: address}.check()
	case strings.Contains(entry, "://"):
		return nil, fmt.Errorf("an address of %s can contain a secret: write it into a file with mode 600, and use --notify FILE", kind)
	}

	text, err := read(entry)
	if err != nil {
		return nil, fmt.Errorf("%w (if this is not a file but an address, write an e-mail address or ntfy://HOST/TOPIC)", err)
	}
	all, err := ParseNotify(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", entry, err)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s contains no address, so no alert would be sent: write one address in each line, or leave out the file to keep the installed addresses", entry)
	}
	return all, nil
}

// Text returns the content of the notify file for a list of addresses.
func Text(all []Address) []byte {
	var b strings.Builder
	b.WriteString(pager.FileHeader)
	for _, a := range all {
		fmt.Fprintf(&b, "%s\n", a.Line())
	}
	return []byte(b.String())
}
