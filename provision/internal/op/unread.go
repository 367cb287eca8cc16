package op

import (
	"errors"
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// An unreadList collects what the plan of one step could not read with an API token.
type unreadList struct {
	mu    sync.Mutex
	texts []string
}

// changes returns one line of the plan for each different text.
func (l *unreadList) changes() (all []engine.Change) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, text := range slices.Compact(slices.Sorted(slices.Values(l.texts))) {
		all = append(all, engine.Change{Path: "unread", Action: engine.Unread, Text: text})
	}
	return all
}

// WhyUnreadable returns why an API token cannot make the read that has failed with err. It returns "" if err has another cause, and
// unless Env.TokenOnly is set.
func (e *Env) WhyUnreadable(err error) string {
	switch {
	case !e.TokenOnly:
		return ""
	case errors.Is(err, nodes.ErrNoSSH):
		return "needs SSH"
	case pve.IsKind(err, pve.Forbidden):
		return "the API token lacks the right"
	}
	return ""
}

// SkipUnreadable lets a plan continue without a fact that an API token cannot read. It then returns nil, and the plan names what as not
// read. It returns each other error unchanged.
func (o *Op) SkipUnreadable(err error, what string) error {
	why := o.WhyUnreadable(err)
	if why == "" || o.unread == nil {
		return err
	}

	o.unread.mu.Lock()
	defer o.unread.mu.Unlock()
	o.unread.texts = append(o.unread.texts, what+" ("+why+")")
	return nil
}
