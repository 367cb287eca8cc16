package maintenance

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/prom"
)

// The alerts know only the maintenance mode of HA. So a maintenance in Quorate's own record silences its node in the pagers.

// silenceLimit is the time after which the alerts also report the maintenance mode of HA (HAMaintenanceLeftOn).
const silenceLimit = 8 * time.Hour

// pagerTimeout limits the search for a pager, and the requests to it.
const pagerTimeout = time.Minute

const silenceAuthor = "quorate maintenance"

// setSilence ends the silence of an earlier run for a node, and adds a new one if on is true. It does nothing without a pager. A failure
// is only a warning, because the maintenance works without the silence.
func setSilence(ctx context.Context, c *operation.Cluster, s cluster.State, node string, on bool, log *operation.EventLog) {
	ctx, cancel := context.WithTimeout(ctx, pagerTimeout)
	defer cancel()

	// The pager of the node itself is the last choice, because it may go off before it has told the others.
	names := slices.DeleteFunc(slices.Clone(c.Names), func(name string) bool { return name == node })
	names = slices.DeleteFunc(append(names, node), s.IsOffline)
	var failed error
	for _, name := range names {
		pager := remote.FindPager(ctx, c.Unguarded, name)
		if pager == nil {
			continue
		}
		if failed = replaceSilence(ctx, *pager, node, on, c.Clock.Now(), log); failed == nil {
			return
		}
	}
	if failed != nil {
		log.Warning(node, "", "cannot change the silence of "+node+": "+failed.Error()+"; see `quorate silence list`", nil)
	}
}

func replaceSilence(ctx context.Context, pager prom.Client, node string, on bool, now time.Time, log *operation.EventLog) error {
	old, err := pager.Silences(ctx)
	if err != nil {
		return err
	}

	comment := node + " is in maintenance mode"
	if on {
		log.Change(node, "silence the alerts about "+node+" for up to 8 hours")
		_, err = pager.AddSilence(ctx, prom.NewSilence{
			Selector: prom.Selector{Node: node, Absence: true}, Begins: now, Ends: now.Add(silenceLimit), By: silenceAuthor, Comment: comment,
		})
		if err != nil {
			return err
		}
	}
	for _, s := range old {
		if s.By == silenceAuthor && s.Comment == comment {
			err = errors.Join(err, pager.EndSilence(ctx, s))
		}
	}
	return err
}

// silence silences the node once it is empty, unless HA knows of the maintenance. A rolling update is too short to need that.
func (e *enableRun) silence(ctx context.Context) {
	if e.byPerson && !isListedByHA(e.s, e.m.Node) {
		setSilence(ctx, e.c, e.s, e.m.Node, true, e.log)
	}
}
