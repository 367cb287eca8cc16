package op

import (
	"errors"
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// An unreadList collects what the plan of one step could not read.
type unreadList struct {
	mu    sync.Mutex
	texts []string
}

// add does nothing outside of a plan, where l is nil.
func (l *unreadList) add(text string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.texts = append(l.texts, text)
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

// WhyUnreadable returns why the read that has failed with err is not possible in this run: its node is offline, or Env.TokenOnly is set and
// an API token cannot make it. It returns "" if err has another cause.
func (e *Env) WhyUnreadable(err error) string {
	offline, isOffline := errors.AsType[*nodes.OfflineError](err)
	switch {
	case isOffline:
		return offline.Error()
	case !e.TokenOnly:
		return ""
	case errors.Is(err, nodes.ErrNoSSH):
		return "needs SSH"
	case pve.IsKind(err, pve.Forbidden):
		return "the API token lacks the right"
	}
	return ""
}

// SkipUnreadable lets a plan continue without a fact that WhyUnreadable explains. It then returns nil, and the plan names what as not
// read. It returns each other error unchanged.
func (o *Op) SkipUnreadable(err error, what string) error {
	why := o.WhyUnreadable(err)
	if why == "" || o.unread == nil {
		return err
	}
	o.unread.add(what + " (" + why + ")")
	return nil
}
