package notify

import (
	"bytes"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"regexp"
	"strings"
	"testing"

	library "github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
)

func TestMailCanBeReadBack(t *testing.T) {
	c := &library.Config{FromAddress: "pve@example.com", FromName: "Büro", ToAddresses: []string{"me@example.com"}}
	title := strings.Repeat("Knoten ausgefallen in Köln ", 5) + "\r\nBcc: other@example.com"
	var text bytes.Buffer
	if _, err := mailMessage(c, Notification{Title: title, Body: "größer = 1\n.\nend", HighPriority: true}).WriteTo(&text); err != nil {
		t.Fatal(err)
	}
	m, err := mail.ReadMessage(&text)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"From":           "Büro <pve@example.com>",
		"To":             "<me@example.com>",
		"Bcc":            "",
		"Subject":        strings.Repeat("Knoten ausgefallen in Köln ", 5) + "Bcc: other@example.com",
		"Auto-Submitted": "auto-generated",
		"Importance":     "high",
		"X-Priority":     "1",
		"Content-Type":   "text/plain; charset=UTF-8",
	} {
		if got, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get(name)); got != want || err != nil {
			t.Errorf("%s: %q (%v), want %q", name, got, err, want)
		}
	}
	if _, err := m.Header.Date(); err != nil {
		t.Error(err)
	}
	if id := m.Header.Get("Message-ID"); !regexp.MustCompile(`^<\S{20,}@\S+>$`).MatchString(id) {
		t.Errorf("Message-ID: %q", id)
	}
	if body, err := io.ReadAll(quotedprintable.NewReader(m.Body)); string(body) != "größer = 1\r\n.\r\nend" || err != nil {
		t.Errorf("body %q (%v)", body, err)
	}
}
