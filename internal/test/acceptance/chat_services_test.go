package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"mime"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/template"
	"unicode/utf8"
)

// A chat is the mock of a service. It refuses what the service refuses, and keeps each message as a reader sees it.
type chat struct {
	name, url string

	mu    sync.Mutex
	shown []string
}

// A chatService returns what a reader sees of a request, or why the service refuses it.
type chatService func(r *http.Request, body []byte) (string, error)

// markup replaces all that a service would not show as it was written, such as a mention or the start of bold text.
const markup = "‹markup›"

// startChat runs a mock. answer is its confirmation of a message.
func startChat(t *testing.T, name, answer string, service chatService) *chat {
	c := &chat{name: name}
	server := httptest.NewServer(c.handler(t, answer, service))
	t.Cleanup(server.Close)

	c.url = server.URL
	return c
}

func (c *chat) handler(t *testing.T, answer string, service chatService) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, readErr := io.ReadAll(r.Body)
		text, err := service(r, body)
		if err := errors.Join(readErr, err); err != nil {
			t.Errorf("%s refuses a message: %v\n%s", c.name, err, body)
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		c.mu.Lock()
		defer c.mu.Unlock()
		c.shown = append(c.shown, strings.ReplaceAll(text, "\u2060", "")) // the word joiner is invisible
		fmt.Fprint(w, answer)
	}
}

// messages returns all that has arrived.
func (c *chat) messages() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.shown)
}

// await returns the first message whose title matches a pattern.
func (c *chat) await(t *testing.T, pattern string) (message string) {
	t.Helper()
	title := regexp.MustCompile("^(" + pattern + ")\n")
	polling.Eventually(t, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		i := slices.IndexFunc(c.shown, title.MatchString)
		if i < 0 {
			return fmt.Errorf("no message in %s has the title %s: %q", c.name, pattern, c.shown)
		}
		message = c.shown[i]
		return nil
	})

	t.Logf("\n=== %s\n%s\n", c.name, message)
	return message
}

func checkLength(field, text string, limit int) error {
	if n := utf8.RuneCountInString(text); n == 0 || n > limit {
		return fmt.Errorf("%s has %d characters, want 1 to %d", field, n, limit)
	}
	return nil
}

// showInSlack follows "Formatting message text" and "Legacy secondary message attachments" of Slack's documentation. Angle brackets are
// always links or mentions, only three entities are decoded, and 4,000 characters are the advised limit.
func showInSlack(_ *http.Request, body []byte) (string, error) {
	var m struct {
		LinkNames   bool `json:"link_names"`
		Attachments []struct {
			Title, Text, Fallback string
			MarkupIn              []string `json:"mrkdwn_in"`
		}
	}
	if err := json.Unmarshal(body, &m); err != nil || len(m.Attachments) != 1 {
		return "", errors.Join(err, errors.New("want one attachment"))
	}
	a := m.Attachments[0]
	if a.Fallback != a.Title {
		return "", fmt.Errorf("the phone shows %q in place of the title", a.Fallback)
	}

	text := a.Text
	if slices.Contains(a.MarkupIn, "text") {
		text = regexp.MustCompile("[*_~`]").ReplaceAllString(text, markup)
	}
	if m.LinkNames {
		text = regexp.MustCompile(`\B[@#]\w+`).ReplaceAllString(text, markup)
	}
	text = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(a.Title+"\n"+text, markup)
	return strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&").Replace(text), checkLength("text", a.Text, 4000)
}

// showInTelegram follows sendMessage and "HTML style" of the Bot API. Each <, > and & must be a part of a known tag or entity, and the
// text has at most 4,096 characters after they are parsed. Telegram finds a mention in the parsed text.
func showInTelegram(_ *http.Request, body []byte) (string, error) {
	var m struct {
		Text      string
		ParseMode string `json:"parse_mode"`
	}
	if err := json.Unmarshal(body, &m); err != nil || m.ParseMode != "HTML" {
		return "", errors.Join(err, errors.New("want the parse mode HTML"))
	}

	text := regexp.MustCompile(`</?(b|strong|i|em|u|ins|s|strike|del|a|code|pre|blockquote)( [^<>]*)?>`).ReplaceAllString(m.Text, markup)
	if strings.ContainsAny(regexp.MustCompile(`&(lt|gt|amp|quot|#\d+);`).ReplaceAllString(text, ""), "<>&") {
		return "", errors.New("can't parse entities")
	}
	text = html.UnescapeString(text)
	return regexp.MustCompile(`\B@\w{3,}`).ReplaceAllString(text, markup), checkLength("text", text, 4096)
}

// showInDiscord follows "Embed Limits" and "Message Formatting" of Discord's documentation. The title and the description are Markdown,
// in which a backslash makes a sign literal.
func showInDiscord(_ *http.Request, body []byte) (string, error) {
	var m struct {
		Embeds []struct{ Title, Description string }
	}
	if err := json.Unmarshal(body, &m); err != nil || len(m.Embeds) != 1 {
		return "", errors.Join(err, errors.New("want one embed"))
	}
	e := m.Embeds[0]

	special := regexp.MustCompile(`https?://\S+|\\[[:punct:]]|@(everyone|here)|[*_~|<\[` + "`]")
	text := special.ReplaceAllStringFunc(e.Title+"\n"+e.Description, func(found string) string {
		if sign, isEscaped := strings.CutPrefix(found, `\`); isEscaped || strings.HasPrefix(found, "http") {
			return sign
		}
		return markup
	})
	return text, errors.Join(checkLength("title", e.Title, 256), checkLength("description", e.Description, 4096))
}

// showInNtfy follows "Message templating" and "Limitations" of ntfy's documentation. The parameters t and m are Go templates for the JSON
// of the body, which may have 32 KB. The message may have 4,096 bytes, and is plain text.
func showInNtfy(r *http.Request, body []byte) (string, error) {
	if r.FormValue("tpl") == "" { // the body is the text
		title, err := new(mime.WordDecoder).DecodeHeader(r.Header.Get("Title"))
		return title + "\n" + string(body), errors.Join(err, checkLength("the title", title, 250), checkLength("the text", string(body), 4096))
	}

	var data map[string]any // ntfy knows no schema
	if err := json.Unmarshal(body, &data); err != nil || r.FormValue("tpl") != "yes" || len(body) > 32<<10 {
		return "", errors.Join(err, errors.New("want tpl=yes, and at most 32 KB of JSON"))
	}

	parsed, err := template.New("").Parse(r.FormValue("t") + "\n" + r.FormValue("m"))
	if err != nil {
		return "", err
	}
	var text strings.Builder
	if err := parsed.Execute(&text, data); err != nil || text.Len() > 4096 {
		return "", errors.Join(err, errors.New("want a message of at most 4,096 bytes"))
	}
	return text.String(), nil
}
