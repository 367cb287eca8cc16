package relay

import (
	"encoding/json"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	slackAddress    = "slack://hook:T00000000-B00000000-secretsecretsecretsecret@webhook"
	discordAddress  = "discord://secretsecret@1234567"
	telegramAddress = "telegram://" + telegramToken + "@telegram?chats=1"
	matrixAddress   = "matrix://:token@SERVER/?rooms=!a:b&disabletls=yes"
)

// sent is the last request that a service gets for an alert.
type sent struct {
	header http.Header
	body   string
	json   struct {
		Text, Message, Body string
		Embeds              []struct{ Title, Description string }
		Attachments         []struct{ Text string }
	}
}

func sendAlert(t *testing.T, address, summary, description string) (s sent) {
	t.Helper()
	relay := relayTo(t, address, func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		s = sent{header: req.Header, body: string(body)}
		_ = json.Unmarshal(body, &s.json) // not all services get JSON
		if address == slackAddress {
			_, _ = io.WriteString(w, "ok")
			return
		}
		_, _ = io.WriteString(w, `{"ok":true,"id":7,"status":1,"room_id":"!a:b","event_id":"$1"}`)
	})
	annotations := map[string]string{"summary": summary, "description": description, "runbook_url": "https://example.com/a_b#c"}
	message, err := json.Marshal(Message{Alerts: []Alert{{Status: "firing", Annotations: annotations}}})
	if err != nil {
		t.Fatal(err)
	}
	if code, text := post(t, relay.URL+"/0", string(message)); code != http.StatusOK {
		t.Fatalf("%s: %d %s", address, code, text)
	}
	return s
}

func TestMarkupInAnAlertStaysText(t *testing.T) {
	const odd = "<!channel> a_b & *c* [d](e)\x1b"
	markdown := "gotify://SERVER/gtfy0123456789abcdef01234?disabletls=yes&extras=" + url.QueryEscape(`{"client::display":{"contentType":"text/markdown"}}`)
	const inMarkdown = `\<!channel\> a\_b & \*c\* \[d\](e)\\x1b`
	for address, want := range map[string]string{
		slackAddress:                              `&lt;!channel&gt; a_b &amp; *c* [d](e)\x1b`,
		discordAddress:                            inMarkdown,
		markdown:                                  inMarkdown,
		telegramAddress + "&parsemode=HTML":       `&lt;!channel&gt; a_b &amp; *c* [d](e)\x1b`,
		telegramAddress + "&parsemode=Markdown":   `<!channel> a\_b & \*c\* \[d](e)\x1b`,
		telegramAddress + "&parsemode=MarkdownV2": `<\!channel\> a\_b & \*c\* \[d\]\(e\)\\x1b`,
	} {
		s := sendAlert(t, address, odd, odd)
		text := s.json.Text + s.json.Message
		for _, e := range s.json.Embeds {
			text += e.Title + e.Description
		}
		for _, a := range s.json.Attachments {
			text += a.Text
		}
		times := 2 // in the title and in the body
		if address == markdown {
			times = 1 // the title has no markup
		}
		if strings.Count(text, want) != times {
			t.Errorf("%s: got %s\nwant %s", address, text, want)
		}
	}
	for address, parts := range map[string][]string{
		slackAddress:   {`"mrkdwn":false`, `"mrkdwn_in":[]`},
		discordAddress: {`"allowed_mentions":{"parse":[]}`, "Runbook: https://example.com/a_b#c"},
		matrixAddress:  {`"m.mentions":{}`},
	} {
		for _, want := range parts {
			if s := sendAlert(t, address, odd, odd); !strings.Contains(s.body, want) {
				t.Errorf("%s: no %s in %s", address, want, s.body)
			}
		}
	}
}

func TestMessagesFitEachService(t *testing.T) {
	for _, letter := range []string{"a", "😀", "*", "&"} {
		long := strings.Repeat(letter, 9000)
		within := func(what, text string, size, limit int, end string) {
			t.Helper()
			if size > limit || len(text) < min(limit, 1400)/5 || !utf8.ValidString(text) || !strings.Contains(text, end) {
				t.Errorf("%s with %s: size %d, limit %d, ends with %q", what, letter, size, limit, text[max(len(text)-40, 0):])
			}
		}
		embed := sendAlert(t, discordAddress, long, long).json.Embeds[0]
		within("title of Discord", embed.Title, utf16Length(embed.Title), 256, "…")
		within("Discord", embed.Description, utf16Length(embed.Description), 4096, "Runbook")

		text := sendAlert(t, telegramAddress, long, long).json.Text
		text = strings.NewReplacer("<b>", "", "</b>", "", "&amp;", "&").Replace(text)
		within("Telegram", text, utf16Length(text), 4096, "Runbook")

		s := sendAlert(t, "ntfy://SERVER/home?scheme=http", long, long)
		title, _ := new(mime.WordDecoder).DecodeHeader(s.header.Get("Title"))
		within("title of ntfy", title, len(title), 1024, "…")
		within("ntfy", s.body, len(s.body), 4095, "Runbook")

		form, _ := url.ParseQuery(sendAlert(t, "pushover://shoutrrr:secretsecret@user", long, long).body)
		within("title of Pushover", form.Get("title"), utf8.RuneCountInString(form.Get("title")), 250, "…")
		within("Pushover", form.Get("message"), utf8.RuneCountInString(form.Get("message")), 1024, "Runbook")

		s = sendAlert(t, matrixAddress, long, long)
		within("Matrix", s.body, len(strings.ReplaceAll(s.body, `\u0026`, "&")), 64_000, "Runbook")
	}
	if n := len(sendAlert(t, slackAddress, "a", strings.Repeat("line\n", 300)).json.Attachments); n != 100 {
		t.Errorf("Slack gets %d attachments", n)
	}
}

func utf16Length(text string) int { return len(utf16.Encode([]rune(text))) }
