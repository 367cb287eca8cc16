package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/mail"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/discord"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/mattermost"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/slack"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/incident/pagerduty"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/gotify"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ntfy"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/pushover"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/specialized/generic"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"
)

// A Notification is the finished text of a message. If HighPriority is set, the phone should ring, unless the address sets its own
// priority.
type Notification struct {
	Title, Body  string
	WholeBody    string // the body with whole lists, for mail; can be empty
	HighPriority bool
	Incident     Incident
}

// A request is an HTTP request to a messaging service. It succeeds only if confirmed recognizes the answer that the service documents. Any
// other answer can come from a proxy or a login page, even with status 200.
type request struct {
	url        string
	header     http.Header
	body       any // a string is sent as text, url.Values as a form, and anything else as JSON
	confirmed  func(status int, answer []byte) bool
	isOwnError func(status int, answer []byte) bool // recognizes the errors of the service itself; with nil, no answer is a refusal
	insecure   bool                                 // the address has turned off the verification of the certificate
}

// A Sender sends notifications. It is safe for concurrent use.
type Sender struct {
	Client *http.Client
	From   mail.Address // the sender of mail to a plain e-mail address
	// FullName is the name of this machine with its domain, with which a mail server is greeted. If it is empty, the IP address is used.
	FullName string

	mu     sync.Mutex
	tokens map[string]string // access tokens for Matrix, by host and user
}

// Send sends a notification to an address that [Address.Split] has returned, and returns nil once the service has confirmed it.
// An error can contain a secret: show it only through [Address.Redact].
func (sender *Sender) Send(ctx context.Context, a Address, n Notification) error {
	return withoutURL(sender.send(ctx, a, n))
}

// Beat requests the URL of a heartbeat.
func (sender *Sender) Beat(ctx context.Context, a Address) error {
	return sender.sendRequest(ctx, http.MethodGet, request{url: a.URL, confirmed: hasSuccessStatus})
}

func (sender *Sender) send(ctx context.Context, a Address, n Notification) error {
	whole := n
	n = n.Sanitized()
	if a.isMail() {
		a.URL = mailURL(a.URL, sender.From)
	}

	if u := a.teamsWorkflow(); u != nil {
		return sender.post(ctx, teamsRequest(u, n))
	}
	if a.Kind() == "matrix" {
		c, err := a.matrixConfig()
		if err != nil {
			return &refusedError{err.Error()}
		}
		return sender.sendMatrix(ctx, c, n)
	}

	s, err := a.service()
	if err != nil {
		return &refusedError{err.Error()}
	}
	switch s := s.(type) {
	case *telegram.Service:
		return sender.sendTelegram(ctx, s.Config, n)
	case *slack.Service:
		return sender.post(ctx, slackRequest(s.Config, n))
	case *discord.Service:
		return sender.post(ctx, discordRequest(s.Config, n))
	case *pushover.Service:
		return sender.post(ctx, pushoverRequest(s.Config, n, a.option("priority") != ""))
	case *gotify.Service:
		return sender.post(ctx, gotifyRequest(s.Config, n, a.option("priority") != ""))
	case *ntfy.Service:
		return sender.post(ctx, ntfyRequest(s.Config, n, a.option("priority") != ""))
	case *pagerduty.Service:
		return sender.sendPagerDuty(ctx, a, s, n)
	case *mattermost.Service:
		s.GetHTTPClient().Transport = sender.Client.Transport // its own transport uses no proxy
	case *generic.Service:
		return sender.sendGeneric(ctx, a, s, n)
	case *smtp.Service:
		if name := a.option("clienthost"); name == "" || name == "auto" {
			s.Config.ClientHost = sender.FullName // strict servers refuse shoutrrr's default, localhost
		}
		if s.Config.Auth != smtp.AuthTypes.OAuth2 {
			return sendMail(ctx, s.Config, whole.ForMail())
		}
		s.Config.ClientHost = cmp.Or(s.Config.ClientHost, "auto") // shoutrrr then uses the host name
		if s.Config.UseHTML {
			n.Body = htmlLines(fit(n.Body, maxOtherBody, func(text string) int { return len(htmlLines(text)) }))
		}
	}

	// shoutrrr sends to all other services. Its Send takes no context, so it runs in a goroutine that is left behind if ctx ends.
	done := make(chan error, 1)
	go func() { done <- s.Send(a.LibraryMessage(n)) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// option returns an option of the address, or "" if the address does not set it.
func (a Address) option(name string) string {
	u, err := url.Parse(a.URL)
	if err != nil {
		return ""
	}
	for key, values := range u.Query() {
		if strings.EqualFold(key, name) {
			return values[0]
		}
	}
	return ""
}

// hasSuccessStatus confirms a request by its status alone, for services without a documented answer.
func hasSuccessStatus(status int, _ []byte) bool { return status < 300 }

// hasID returns whether the answer is JSON with the field "id". Discord, Gotify and ntfy confirm a message in this way.
func hasID(_ int, answer []byte) bool {
	var a struct{ ID json.RawMessage }
	return json.Unmarshal(answer, &a) == nil && len(a.ID) > 0
}

// A slackMessage is shoutrrr's message with Slack's markup switched off. Slack has no way to escape characters such as * and _.
type slackMessage struct {
	slack.MessagePayload
	Markup bool        `json:"mrkdwn"`
	Lines  []slackLine `json:"attachments,omitempty"`
}

type slackLine struct {
	Text     string   `json:"text"`
	Color    string   `json:"color,omitempty"`
	MarkupIn []string `json:"mrkdwn_in"` // the fields in which Slack interprets markup; always empty
}

func slackRequest(c *slack.Config, n Notification) request {
	var m slackMessage
	m.Text = escapeSlack(n.Title)
	m.BotName = c.BotName
	m.ThreadTS = c.ThreadTS
	m.SetIcon(c.Icon)
	if c.Channel != "webhook" {
		m.Channel = c.Channel
	}

	if n.Body != "" {
		for _, line := range strings.SplitN(fitEscaped(n.Body, maxSlack, escapeSlack), "\n", maxSlackLines) {
			m.Lines = append(m.Lines, slackLine{Text: line, Color: c.Color, MarkupIn: []string{}})
		}
	}

	q := request{url: c.Token.WebhookURL(), body: m, confirmed: func(_ int, answer []byte) bool { return string(answer) == "ok" }}
	q.isOwnError = isSlackWebhookError
	if c.Token.IsAPIToken() {
		q.url = "https://slack.com/api/chat.postMessage"
		q.header = http.Header{"Authorization": {c.Token.Authorization()}}
		q.confirmed = isOK
		q.isOwnError = hasFields("ok", "error")
	}
	return q
}

// isOK returns whether the answer has "ok": true, as the APIs of Slack and Telegram do.
func isOK(_ int, answer []byte) bool {
	var a struct{ OK bool }
	return json.Unmarshal(answer, &a) == nil && a.OK
}

func discordRequest(c *discord.Config, n Notification) request {
	const suppressNotifications = 1 << 12
	message := map[string]any{
		"username": cmp.Or(c.Username, "Quorate"),
		"embeds": []any{map[string]any{
			"title":       fitEscaped(n.Title, maxTitle, escapeMarkdown),
			"description": fitEscaped(n.Body, maxDiscord, escapeMarkdown),
			"color":       pick(n.HighPriority, c.ColorError, c.Color),
		}},
		"allowed_mentions": map[string][]string{"parse": {}},
	}
	if c.Avatar != "" {
		message["avatar_url"] = c.Avatar
	}
	if !n.HighPriority {
		message["flags"] = suppressNotifications
	}

	query := url.Values{"wait": {"true"}} // without wait, Discord also confirms a message that it then drops
	if c.ThreadID != "" {
		query.Set("thread_id", c.ThreadID)
	}
	return request{
		url:        "https://discord.com/api/webhooks/" + url.PathEscape(c.WebhookID) + "/" + url.PathEscape(c.Token) + "?" + query.Encode(),
		body:       message,
		confirmed:  func(status int, answer []byte) bool { return status == http.StatusNoContent || hasID(status, answer) },
		isOwnError: hasFields("code", "message"),
	}
}

func pushoverRequest(c *pushover.Config, n Notification, fixedPriority bool) request {
	const low, high, emergency = -1, 1, 2
	priority := int(c.Priority)
	if !fixedPriority {
		priority = pick(n.HighPriority, high, low)
	}

	form := url.Values{
		"token":    {c.Token},
		"user":     {c.User},
		"title":    {n.Title},
		"message":  {fit(cmp.Or(n.Body, n.Title), maxPushover, utf8.RuneCountInString)},
		"priority": {strconv.Itoa(priority)},
	}
	if priority == emergency { // Pushover repeats such a message until it is acknowledged, and requires both times
		form.Set("retry", "60")
		form.Set("expire", "3600")
	}
	if len(c.Devices) > 0 {
		form.Set("device", strings.Join(c.Devices, ","))
	}

	confirmed := func(_ int, answer []byte) bool {
		var a struct{ Status int }
		return json.Unmarshal(answer, &a) == nil && a.Status == 1
	}
	return request{url: "https://api.pushover.net/1/messages.json", body: form, confirmed: confirmed, isOwnError: hasFields("status", "errors")}
}

func gotifyRequest(c *gotify.Config, n Notification, fixedPriority bool) request {
	priority := c.Priority
	if !fixedPriority {
		priority = pick(n.HighPriority, 8, 3) // Gotify's app plays a sound from priority 4, and also vibrates from 8
	}

	message := map[string]any{"title": n.Title, "message": cmp.Or(n.Body, n.Title), "priority": priority}
	if len(c.Extras) > 0 {
		message["extras"] = c.Extras
	}
	if display, _ := c.Extras["client::display"].(map[string]any); display["contentType"] == "text/markdown" {
		message["message"] = fitEscaped(cmp.Or(n.Body, n.Title), maxUnlimited, escapeMarkdown)
	}

	u := url.URL{Scheme: pick(c.DisableTLS, "http", "https"), Host: c.Host, Path: c.Path + "/message"}
	return request{
		url:        u.String(),
		header:     http.Header{"X-Gotify-Key": {c.Token}},
		body:       message,
		confirmed:  hasID,
		isOwnError: hasFields("errorCode"),
		insecure:   c.InsecureSkipVerify,
	}
}

func ntfyRequest(c *ntfy.Config, n Notification, fixedPriority bool) request {
	priority := strings.ToLower(c.Priority.String())
	if !fixedPriority {
		priority = pick(n.HighPriority, "urgent", "low")
	}

	h := http.Header{"Priority": {priority}}
	if n.Title != "" {
		h.Set("Title", mime.BEncoding.Encode("utf-8", n.Title))
	}
	for name, value := range NtfyOptions(c) {
		h.Set(name, mime.BEncoding.Encode("utf-8", value))
	}
	if c.Username != "" || c.Password != "" {
		req := http.Request{Header: h} // only to let SetBasicAuth write into h
		req.SetBasicAuth(c.Username, c.Password)
	}
	return request{
		url:        c.GetAPIURL(),
		header:     h,
		body:       n.Body,
		confirmed:  hasID,
		isOwnError: hasFields("code", "error"),
		insecure:   c.DisableTLSVerification,
	}
}

var camelCaseBoundary = regexp.MustCompile(`([a-z])([A-Z])`)

// sendGeneric sends to the user's own webhook, at an address generic://. An option that begins with @ becomes an HTTP header:
// @contentType=… sets Content-Type.
func (sender *Sender) sendGeneric(ctx context.Context, a Address, s *generic.Service, n Notification) error {
	body, err := s.GetPayload(s.Config, types.Params{s.Config.TitleKey: n.Title, s.Config.MessageKey: n.Body})
	if err != nil {
		return &refusedError{err.Error()}
	}
	text, err := io.ReadAll(body)
	if err != nil {
		return err
	}

	h := http.Header{"Content-Type": {pick(s.Config.Template == "", "text/plain", s.Config.ContentType)}}
	if u, err := url.Parse(a.URL); err == nil {
		for key, values := range u.Query() {
			if name, ok := strings.CutPrefix(key, "@"); ok && name != "" {
				h.Set(camelCaseBoundary.ReplaceAllString(name, "$1-$2"), values[0])
			}
		}
	}

	q := request{url: s.Config.WebhookURL().String(), header: h, body: string(text), confirmed: hasSuccessStatus, isOwnError: isWrongLogin}
	return sender.sendRequest(ctx, s.Config.RequestMethod, q)
}

func (sender *Sender) post(ctx context.Context, q request) error {
	return sender.sendRequest(ctx, http.MethodPost, q)
}

const maxAnswer = 1 << 20

// sendRequest sends a request and checks the answer. It returns a *refusedError if the service has refused the message permanently.
func (sender *Sender) sendRequest(ctx context.Context, method string, q request) error {
	body, contentType, err := q.encodeBody()
	if err != nil {
		return err
	}

	req, err := http.NewRequestWithContext(ctx, method, q.url, bytes.NewReader(body))
	if err != nil {
		return &refusedError{"the address is not a valid URL"}
	}
	req.Header.Set("Content-Type", contentType)
	maps.Copy(req.Header, q.header)

	client := sender.Client
	if q.insecure {
		client = insecureClient(sender.Client)
	}
	resp, err := client.Do(req)
	if err != nil {
		return withoutURL(err)
	}
	defer func() { _ = resp.Body.Close() }()

	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	switch {
	case err != nil:
		return err
	case q.confirmed(resp.StatusCode, answer) && resp.StatusCode < 300:
		return nil
	}
	return q.answerError(resp, answer)
}

func (q request) encodeBody() (body []byte, contentType string, err error) {
	switch b := q.body.(type) {
	case nil:
		return nil, "application/json", nil
	case string:
		return []byte(b), "text/plain; charset=utf-8", nil
	case url.Values:
		return []byte(b.Encode()), "application/x-www-form-urlencoded", nil
	}
	body, err = json.Marshal(q.body)
	return body, "application/json", err
}

// insecureClient returns a client with the transport settings of c that does not verify certificates.
func insecureClient(c *http.Client) *http.Client {
	t, ok := c.Transport.(*http.Transport)
	if !ok {
		return c
	}
	t = t.Clone()
	t.TLSClientConfig = &tls.Config{InsecureSkipVerify: true}
	t.DisableKeepAlives = true
	return &http.Client{Transport: t}
}

// withoutURL returns the error of a request without its URL, which may contain a token.
func withoutURL(err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	return withCertificateHelp(err)
}

// withCertificateHelp adds advice to the error about a certificate from an unknown CA. It returns other errors unchanged.
func withCertificateHelp(err error) error {
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		return fmt.Errorf("%w (if it is your own CA, copy its certificate to /usr/local/share/ca-certificates/NAME.crt on each node with a pager, and run: update-ca-certificates && systemctl restart quorate-relay)", err)
	}
	return err
}

// sendTelegram sends a message to one chat. If Telegram cannot parse the markup of the message, it is sent again as plain text.
func (sender *Sender) sendTelegram(ctx context.Context, c *telegram.Config, n Notification) error {
	if len(c.Chats) == 0 {
		return &refusedError{"the address has no chat"}
	}

	chat, thread, _ := strings.Cut(c.Chats[0], ":")
	m := map[string]any{"chat_id": chat, "disable_web_page_preview": !c.Preview, "disable_notification": !c.Notification || !n.HighPriority}
	if id, err := strconv.Atoi(thread); err == nil {
		m["message_thread_id"] = id
	}
	m["text"], m["parse_mode"] = telegramText(c, n)

	var answer struct {
		Parameters struct {
			NewChat json.Number `json:"migrate_to_chat_id"`
		}
	}
	q := request{url: "https://api.telegram.org/bot" + c.Token + "/sendMessage", body: m, confirmed: func(status int, text []byte) bool {
		return json.Unmarshal(text, &answer) == nil && isOK(status, text)
	}}
	q.isOwnError = hasFields("ok", "description")

	err := sender.post(ctx, q)
	if id := answer.Parameters.NewChat.String(); err != nil && id != "" { // the group has become a supergroup, with a new ID
		m["chat_id"] = id
		err = sender.post(ctx, q)
	}
	if err != nil && strings.Contains(err.Error(), "can't parse entities") {
		delete(m, "parse_mode")
		m["text"] = n.Title + "\n" + n.Body
		err = sender.post(ctx, q)
	}
	return err
}

// pick returns a if first is true, and otherwise b.
func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}
