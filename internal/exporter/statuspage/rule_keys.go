package statuspage

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/history"
)

// ruleKeysTimeout limits one read of the rules of Prometheus.
const ruleKeysTimeout = 5 * time.Second

// A ruleKeysView has the keys of the alerts file that the rules of Prometheus do not follow.
type ruleKeysView struct {
	Keys          []normal.RuleKey
	IsUnread      bool // the rules could not be read, so Keys has all that need Command
	Path, Command string
}

// readRuleKeys returns a function that compares the settings with the rules of Prometheus. The pagers have the full set, so it does not
// ask them.
func (h home) readRuleKeys(ctx context.Context) func(normal.Settings) ruleKeysView {
	recent := h.cfg.History
	if recent.ExporterID == 0 && !recent.HasOnlyToken {
		return func(normal.Settings) ruleKeysView { return ruleKeysView{} }
	}

	await := h.rules.Refresh(ctx, 0, recent.MaxWait, func(ctx context.Context, _ time.Time) (normal.LoadedRules, error) {
		ctx, cancel := context.WithTimeout(ctx, ruleKeysTimeout)
		defer cancel()
		return recent.Pager.RuleKeys(ctx)
	})
	return func(settings normal.Settings) ruleKeysView {
		await()
		loaded, err := h.rules.Result(maxPagerAge)
		if errors.Is(err, history.ErrLoading) {
			return ruleKeysView{}
		}
		return ruleKeysView{Keys: settings.KeysNotInEffect(loaded), IsUnread: err != nil, Path: settings.Path, Command: settings.RuleCommand()}
	}
}
