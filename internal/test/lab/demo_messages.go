package lab

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/inbox"
	poll "github.com/quorate/quorate/internal/wait"
)

// A Message is an e-mail that the relay of a pager has sent in the demo.
type Message = inbox.Message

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
			if seen[messageID(m)] {
				continue
			}
			seen[messageID(m)] = true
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

// messageID sorts by time.
func messageID(m Message) string { return fmt.Sprintf("%020d-%s", m.Time.UnixNano(), m.Node) }

func (l *Lab) messagePage() http.Handler {
	return inbox.Handler(func() (inbox.Page, error) {
		all, err := l.Messages()
		return inbox.Page{Cluster: clusterName, Note: DemoNote, Problem: l.DemoProblem(), Messages: all}, err
	})
}
