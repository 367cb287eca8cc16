package notify

import (
	"cmp"
	"html"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// maxMessage limits title and body together, in bytes. ntfy.sh puts the text twice into a push, of which Apple and Google allow 4 KB.
const maxMessage = 1400

// The size limits of services that allow less than maxMessage, or whose markup makes a text longer.
// A service refuses a longer message, or shows it as an attachment.
const (
	maxTitle       = 250    // bytes: Pushover allows 250 characters, Discord 256 and ntfy 1,024 bytes
	maxGenieTitle  = 130    // characters of the message of an alert in Opsgenie, counted here as bytes
	maxZulipTitle  = 60     // characters of a topic
	maxPushover    = 1024   // characters
	maxDiscord     = 4096   // characters, including the backslashes of escapes
	maxSlack       = 4000   // characters
	maxSlackLines  = 100    // each line is an attachment
	maxTeams       = 10_000 // bytes of JSON: a message may have 28 KB, which Teams counts in UTF-16
	maxPagerDuty   = 1024   // characters of the summary, counted here as bytes
	maxOtherBody   = 4000   // bytes, for the other services, to which shoutrrr sends
	maxUnlimited   = 60_000 // bytes for mail and Gotify
	wordJoiner     = "\u2060"
	markdownSyntax = "\\*_~`|[]<>#"
)

// Sanitized returns the notification without control characters, and cut to the limits that apply to all services.
func (n Notification) Sanitized() Notification {
	n.Title = cutToSize(plaintext.Line(n.Title), maxTitle, byteLength)
	n.Body = fit(plaintext.Lines(n.Body), maxMessage-len(n.Title+"\n"), byteLength)
	return n
}

// ForMail is Sanitized, but adds below the message each line that it has shortened or left out.
func (n Notification) ForMail() Notification {
	whole := plaintext.Lines(cmp.Or(n.WholeBody, n.Body))
	n = n.Sanitized()

	shown := strings.Split(n.Body, "\n")
	missing := slices.DeleteFunc(strings.Split(whole, "\n"), func(line string) bool { return line == "" || slices.Contains(shown, line) })
	if len(missing) > 0 {
		n.Body = cutToSize(n.Body+"\n\nIn full:\n"+strings.Join(missing, "\n"), maxUnlimited, byteLength)
	}
	return n
}

func byteLength(text string) int { return len(text) }

// utf16Length returns the length of a text in UTF-16 units, in which an emoji counts as two. That is never less than the number of
// characters, so it is also safe for services that count characters.
func utf16Length(text string) int {
	n := 0
	for _, r := range text {
		n += utf16.RuneLen(r)
	}
	return n
}

// fitEscaped shortens and escapes a text, so that the result has at most limit UTF-16 units. It shortens first, so that it never cuts
// through an escape sequence.
func fitEscaped(text string, limit int, escape func(string) string) string {
	return escape(fit(text, limit, func(text string) int { return utf16Length(escape(text)) }))
}

// escapeWithBackslashes puts a backslash before each character of text that is in special.
func escapeWithBackslashes(text, special string) string {
	var b strings.Builder
	for _, r := range text {
		if strings.ContainsRune(special, r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}

// linkPattern matches a URL that services turn into a link. Such a URL must not be escaped: the backslash would become a part of the link.
var linkPattern = regexp.MustCompile(`\bhttps?://(?:[A-Za-z0-9]|\[[0-9a-f:]+\]:)[A-Za-z0-9._~/%#?=&:+@-]*`)

// escapeMarkdown escapes the Markdown syntax in a text, except within URLs, so that the text is shown literally.
func escapeMarkdown(text string) string {
	var b strings.Builder
	done := 0
	for _, at := range linkPattern.FindAllStringIndex(text, -1) {
		b.WriteString(escapeWithBackslashes(text[done:at[0]], markdownSyntax))
		b.WriteString(text[at[0]:at[1]])
		done = at[1]
	}
	b.WriteString(escapeWithBackslashes(text[done:], markdownSyntax))
	return b.String()
}

// escapeSlack escapes the characters that begin mentions and links. Slack decodes no other entities.
func escapeSlack(text string) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(text)
}

// htmlLines returns HTML that shows the lines of a text.
func htmlLines(text string) string {
	return strings.ReplaceAll(html.EscapeString(text), "\n", "<br>\n")
}

// telegramText returns a notification in the parse mode that the address asks for, and the name of that mode. The default is HTML.
func telegramText(c *telegram.Config, n Notification) (text, format string) {
	switch c.ParseMode {
	case telegram.ParseModes.Markdown:
		return escapeWithBackslashes(n.Title+"\n"+n.Body, "_*`["), c.ParseMode.String()
	case telegram.ParseModes.MarkdownV2:
		return escapeWithBackslashes(n.Title+"\n"+n.Body, "\\_*[]()~`>#+-=|{}.!"), c.ParseMode.String()
	}
	return "<b>" + html.EscapeString(n.Title) + "</b>\n" + html.EscapeString(n.Body), "HTML"
}

// mentionPattern matches the start of a mention, such as @all, or of a link in angle brackets. Mattermost, Rocket.Chat, Zulip and Google
// Chat would notify a whole channel for a mention.
var mentionPattern = regexp.MustCompile(`(?i)(@)((?:all|channel|here|everyone)\b|\*)|(<)(users/|https?:)`)

// withoutMentions disables mentions by inserting an invisible character. It is for services that have no way to escape them.
func withoutMentions(text string) string {
	// Only one alternative of the pattern matches, and the groups of the other are empty. So wordJoiner lands after the "@" or the "<".
	return mentionPattern.ReplaceAllString(text, "${1}${3}"+wordJoiner+"${2}${4}")
}

// servicesWithoutTitle are the services for which shoutrrr drops a title, or refuses a message that has one.
var servicesWithoutTitle = []string{"googlechat", "hangouts", "ifttt", "mattermost", "pagerduty", "rocketchat", "signal", "wecom", "zulip"}

// forLibrary escapes and shortens a notification for a kind of service to which shoutrrr sends. shoutrrr itself escapes nothing.
func (n Notification) forLibrary(kind string) Notification {
	escape := func(text string) string { return text }
	limit := maxOtherBody
	switch kind {
	case "mattermost", "rocketchat", "teams":
		escape = func(text string) string { return withoutMentions(escapeMarkdown(text)) }
	case "googlechat", "hangouts":
		escape = withoutMentions
	case "opsgenie":
		n.Title = cutToSize(n.Title, maxGenieTitle, byteLength)
	case "zulip":
		escape = func(text string) string { return strings.ReplaceAll(withoutMentions(text), "](", "]"+wordJoiner+"(") }
	case "pagerduty":
		limit = maxPagerDuty
	}

	if slices.Contains(servicesWithoutTitle, kind) { // move the title into the body, because only the title says what has happened
		n.Body = n.Title + "\n" + n.Body
		n.Title = ""
	}
	n.Title = escape(n.Title)
	n.Body = escape(fit(n.Body, limit, func(text string) int { return len(escape(text)) }))
	return n
}

// LibraryMessage returns the arguments for shoutrrr's Send: the body, and the parameters with the title.
func (a Address) LibraryMessage(n Notification) (string, *types.Params) {
	kind, _, _ := strings.Cut(a.Kind(), "+")
	params := types.Params{}
	if kind == "zulip" && a.option("topic") == "" {
		params["topic"] = plaintext.Cut(n.Title, maxZulipTitle) // not escaped, because Zulip interprets no markup in a topic
	}
	n = n.forLibrary(kind)
	if n.Title != "" {
		params["title"] = n.Title
	}
	return n.Body, &params
}
