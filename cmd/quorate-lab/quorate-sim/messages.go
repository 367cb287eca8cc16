package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/wait"
)

func (p *program) messages(app *kingpin.Application) {
	c := app.Command("messages", "Show the messages that the pagers of the demo have sent.")
	follow := c.Flag("follow", "Also show new messages, until Ctrl-C.").Short('f').Bool()
	until := c.Flag("until", "Show the messages since the last fault, and end after one with this text in its subject.").PlaceHolder("TEXT").String()
	limit := c.Flag("timeout", "Give up --until after this time.").Default("10m").Duration()

	p.add(c, func(ctx context.Context) error {
		state, err := p.demo.State(ctx)
		switch {
		case err != nil:
			return err
		case *until != "":
			var since time.Time
			if len(state.Faults) > 0 {
				since = state.Faults[len(state.Faults)-1].Since
			}
			return p.waitForMessage(ctx, since, *until, *limit)
		case *follow:
			if err := p.followMessages(ctx, time.Time{}, ""); ctx.Err() == nil {
				return err
			}
			return nil
		case len(state.Messages) == 0:
			fmt.Println("No message yet. --follow waits for them.")
		}

		for _, m := range state.Messages {
			fmt.Println(m)
		}
		return nil
	})
}

func (p *program) waitForMessage(ctx context.Context, since time.Time, text string, limit time.Duration) error {
	note(fmt.Sprintf("waiting for a message with %q; Ctrl-C ends the wait", text))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := p.followMessages(ctx, since, text)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no message with %q came within %s: `bin/quorate-lab messages` shows all", text, limit)
	}
	return err
}

// followMessages prints the messages from a time on. It ends after one with last in its subject, unless that is empty.
func (p *program) followMessages(ctx context.Context, since time.Time, last string) error {
	seen := 0
	for {
		state, err := p.demo.State(ctx)
		if err != nil {
			return err
		}

		for ; seen < len(state.Messages); seen++ {
			m := state.Messages[seen]
			if m.Time.Before(since) {
				continue
			}
			fmt.Println(m)
			if last != "" && strings.Contains(strings.ToLower(m.Subject), strings.ToLower(last)) {
				return nil
			}
		}

		if err := wait.Sleep(ctx, time.Second/2); err != nil {
			return err
		}
	}
}
