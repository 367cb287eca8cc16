package lab

import (
	"context"
	_ "embed" // demo_messages.html
	"fmt"
	"html/template"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/mail"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/emersion/go-smtp"

	poll "github.com/quorate/quorate/internal/wait"
)

// A Message is an e-mail that the relay of a pager has sent in the demo.
type Message struct {
	Time    time.Time // of its arrival
	Node    string    // that has sent it
	To      []string
	Subject string
	Body    string
}

// Header says when the message came, from which node, and for whom.
func (m Message) Header() string {
	return fmt.Sprintf("%s  e-mail from %s to %s", m.Time.Local().Format(time.TimeOnly), m.Node, strings.Join(m.To, ", "))
}

// String is the message as text for a terminal.
func (m Message) String() string {
	return fmt.Sprintf("--- %s\n%s\n\n%s\n", m.Header(), m.Subject, m.Body)
}

// Kind is the first word of the subject in lower case, such as "critical", "warning" or "solved".
func (m Message) Kind() string {
	word, _, _ := strings.Cut(m.Subject, " ")
	return strings.ToLower(strings.TrimSuffix(word, ":"))
}

func (l *Lab) messagePath(name string) string {
	return filepath.Join(l.NodeDir(0), "messages", name+".json")
}

// Messages returns the messages of the demo, the oldest first.
func (l *Lab) Messages() ([]Message, error) { return readAll[Message](l.messagePath("*")) }

// FollowMessages calls next for each message, also for future ones, until next returns false, ctx ends or the lab is removed.
func (l *Lab) FollowMessages(ctx context.Context, next func(Message) bool) error {
	seen := map[string]bool{}
	for {
		all, err := l.Messages()
		if err != nil {
			return err
		}
		for _, m := range all {
			if seen[m.id()] {
				continue
			}
			seen[m.id()] = true
			if !next(m) {
				return nil
			}
		}
		if err := l.exists(); err != nil {
			return err
		}
		if err := poll.Sleep(ctx, 500*time.Millisecond); err != nil {
			return err
		}
	}
}

// id sorts by time.
func (m Message) id() string { return fmt.Sprintf("%020d-%s", m.Time.UnixNano(), m.Node) }

// mailServer returns the mail server of a node. It accepts mail for any address, and stores it instead of sending it on.
func (l *Lab) mailServer(node int) func(net.Listener) {
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &mailSession{l: l, node: node}, nil }))
	server.Domain = NodeName(node)
	server.ReadTimeout = time.Minute
	server.WriteTimeout = time.Minute
	server.MaxMessageBytes = 8 << 20
	return func(listener net.Listener) {
		defer server.Close()
		_ = server.Serve(listener) // until the listener is closed
	}
}

// mailSession implements smtp.Session.
type mailSession struct {
	l    *Lab
	node int
	to   []string
}

func (s *mailSession) Reset()                               { s.to = nil }
func (s *mailSession) Logout() error                        { return nil }
func (s *mailSession) Mail(string, *smtp.MailOptions) error { return nil }

func (s *mailSession) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.to = append(s.to, to)
	return nil
}

func (s *mailSession) Data(r io.Reader) error {
	m, err := parseMail(r)
	if err != nil {
		return err
	}
	m.Time = time.Now()
	m.Node = NodeName(s.node)
	m.To = s.to
	return writeJSON(s.l.messagePath(m.id()), m)
}

// parseMail returns the subject and the body of a mail with plain text.
func parseMail(r io.Reader) (m Message, err error) {
	letter, err := mail.ReadMessage(r)
	if err != nil {
		return m, err
	}
	if m.Subject, err = new(mime.WordDecoder).DecodeHeader(letter.Header.Get("Subject")); err != nil {
		return m, err
	}
	if strings.EqualFold(letter.Header.Get("Content-Transfer-Encoding"), "quoted-printable") {
		letter.Body = quotedprintable.NewReader(letter.Body)
	}
	body, err := io.ReadAll(letter.Body)
	m.Body = strings.TrimSpace(strings.ReplaceAll(string(body), "\r\n", "\n"))
	return m, err
}

//go:embed demo_messages.html
var messagesHTML string

// messagePage shows the messages, the newest first.
func (l *Lab) messagePage() http.Handler {
	parse := sync.OnceValues(func() (*template.Template, error) { return template.New("messages").Parse(messagesHTML) })
	show := func(w http.ResponseWriter) error {
		page, err := parse()
		if err != nil {
			return err
		}
		all, err := l.Messages()
		if err != nil {
			return err
		}
		slices.Reverse(all)
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		return page.Execute(w, struct {
			Cluster, Note, Problem string
			Messages               []Message
		}{clusterName, DemoNote, l.DemoProblem(), all})
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		if err := show(w); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return mux
}
