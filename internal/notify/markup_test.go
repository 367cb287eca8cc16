package notify

import (
	"strings"
	"testing"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
)

func TestHTMLMailShowsTagsAsText(t *testing.T) {
	var b strings.Builder
	c := &smtp.Config{UseHTML: true, FromAddress: "root", ToAddresses: []string{"me@example.com"}}
	if _, err := mailMessage(c, Notification{Title: "a", Body: "<img> &\nb"}).WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(b.String(), "&lt;img&gt; &amp;<br>\r\nb") {
		t.Error(b.String())
	}
}

func TestServicesOfTheLibraryGetTextThatTheyAccept(t *testing.T) {
	n := Notification{Title: strings.Repeat("t", 61), Body: "@channel *a* <users/all> me@allianz.example"}
	for kind, want := range map[string]Notification{
		"mattermost": {Body: n.Title + "\n@\u2060channel \\*a\\* \\<\u2060users/all\\> me@allianz.example"},
		"googlechat": {Body: n.Title + "\n@\u2060channel *a* <\u2060users/all> me@allianz.example"},
		"zulip":      {Body: n.Title + "\n@\u2060channel *a* <\u2060users/all> me@allianz.example"},
		"signal":     {Body: n.Title + "\n" + n.Body},
		"bark":       n,
	} {
		if got := n.forLibrary(kind); got != want {
			t.Errorf("%s: got %+v, want %+v", kind, got, want)
		}
	}
}

func TestALinkToAnIPv6AddressIsNotEscaped(t *testing.T) {
	const text = "Runbook: http://[2001:db8::2]:9921/docs/pager#if-no-message-arrives"
	if got := escapeMarkdown(text); got != text {
		t.Error(got)
	}
}
