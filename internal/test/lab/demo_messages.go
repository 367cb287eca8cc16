package lab

import (
	"context"
	_ "embed" // demo_messages.html
	"fmt"
	"html/template"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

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

// Kind is "critical", "solved" or "other".
func (m Message) Kind() string {
	switch {
	case strings.HasPrefix(m.Subject, "CRITICAL"):
		return "critical"
	case strings.HasPrefix(m.Subject, "Solved"):
		return "solved"
	}
	return "other"
}

func (l *Lab) messagePath(name string) string {
	return filepath.Join(l.NodeDir(0), "messages", name+".json")
}

// Messages returns the messages of the demo, the oldest first. Their links have the addresses that open outside of the lab.
func (l *Lab) Messages() ([]Message, error) {
	all, err := readAll[Message](l.messagePath("*"))
	pages, _ := l.DemoPages() // without them, the links stay
	for n, outside := range pages.Status {
		inside := fmt.Sprintf("http://%s:9921/", l.Addr(n+1, Link0))
		for i := range all {
			all[i].Body = strings.ReplaceAll(all[i].Body, inside, "http://"+outside+"/")
		}
	}
	return all, err
}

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
