// Package inbox shows the messages of both demos, in a terminal and as a page.
package inbox

import (
	_ "embed" // page.html
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// A Message is what the relay of a pager has sent in the demo.
type Message struct {
	Time    time.Time // of its arrival
	Node    string    // that has sent it
	To      []string  // empty if it is no e-mail
	Subject string
	Body    string
}

// Header says when the message came, from which node, and for whom.
func (m Message) Header() string {
	if len(m.To) == 0 {
		return fmt.Sprintf("%s  message from %s", m.Time.Local().Format(time.TimeOnly), m.Node)
	}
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

//go:embed page.html
var pageHTML string

// A Page is the content of the page of messages.
type Page struct {
	Cluster  string
	Note     string    // what the demo simulates
	Problem  string    // why no message can come; may be empty
	Messages []Message // the oldest first
}

// Handler serves the page at /, with the newest message first.
func Handler(read func() (Page, error)) http.Handler {
	parse := sync.OnceValues(func() (*template.Template, error) { return template.New("messages").Parse(pageHTML) })
	show := func(w http.ResponseWriter) error {
		layout, err := parse()
		if err != nil {
			return err
		}
		page, err := read()
		if err != nil {
			return err
		}
		slices.Reverse(page.Messages)
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		return layout.Execute(w, page)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		if err := show(w); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return mux
}
