package watch

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

const (
	rightsInterval      = 10 * time.Minute
	rightsRetryInterval = 30 * time.Second
	rightsTimeout       = 10 * time.Second
)

// WatchRights logs which privileges the API token lacks, at the start and whenever that changes. The errors of other requests do not show
// this: without a privilege, most requests succeed and return fewer rows. WatchRights returns nil when ctx ends.
func WatchRights(ctx context.Context, c *pve.Client, log *slog.Logger) error {
	logged := "" // the last problem that was logged; "" if there is none
	for {
		limited, cancel := context.WithTimeout(ctx, rightsTimeout)
		missing, err := c.MissingRights(limited)
		cancel()

		pause := rightsRetryInterval
		switch {
		case err == nil:
			pause = rightsInterval
			logged = logRights(log, missing, logged)
		case pve.IsKind(err, pve.Unauthorized) && logged != err.Error():
			// Proxmox VE delays the rejection of a token by 3 s, so a scrape may only see a timeout. Log the real cause here.
			logged = err.Error()
			log.Warn("Proxmox VE rejects the API token: create a new one with `quorate setup --rotate-token`", "err", err)
		}
		if wait.Sleep(ctx, pause) != nil {
			return nil
		}
	}
}

// logRights logs the missing privileges if they differ from logged, the result of the previous call. It returns them as one text.
func logRights(log *slog.Logger, missing []pve.Right, logged string) string {
	var lines []string
	for _, r := range missing {
		lines = append(lines, r.String())
	}

	current := strings.Join(lines, "\n")
	switch {
	case current == logged: // nothing has changed
	case current == "":
		log.Info("the API token has all permissions again")
	default:
		for _, line := range lines {
			log.Warn("the API token lacks a permission: give its user the role PVEAuditor on /", "right", line)
		}
	}
	return current
}
