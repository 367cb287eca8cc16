package check

import (
	"context"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/prom"
)

// AlertsFileItem is the name of the item about the user's alerts file.
const AlertsFileItem = "alerts file"

// rulesLimit is the time for the list of rules of Prometheus.
const rulesLimit = 10 * time.Second

// checkAlertsFile reads the alerts file of an exporter, and compares it with the rules of the exporter's Prometheus.
func checkAlertsFile(ctx context.Context, p exporter.Program) []Item {
	settings, exists := p.Sources.ReadAlertsFile(exporter.Exists(p.Sources.PVE.Etc))
	switch mistake := settings.Mistake.Text; {
	case os.Geteuid() != 0 && strings.Contains(mistake, syscall.EACCES.Error()):
		return []Item{{AlertsFileItem, Unknown, mistake, "sudo quorate check"}}
	case mistake != "":
		return []Item{{AlertsFileItem, Failed, mistake, "correct the file; until then, the exporter keeps its last good settings"}}
	}

	ctx, cancel := context.WithTimeout(ctx, rulesLimit)
	defer cancel()
	loaded, err := prom.Direct(p.Prometheus, "").RuleKeys(ctx)
	switch keys := settings.KeysNotInEffect(loaded); {
	case keys != nil && err != nil:
		found := "the rules of Prometheus cannot be read, and only they can apply " + listKeys(keys)
		return []Item{{AlertsFileItem, Untested, found, "quorate check --prometheus URL"}}
	case keys != nil:
		return []Item{KeysNotInEffect(settings, keys)}
	case exists:
		return []Item{{AlertsFileItem, OK, settings.Path, ""}}
	}
	return nil
}

// KeysNotInEffect returns the item for the keys of an alerts file that the rules of Prometheus do not follow.
func KeysNotInEffect(settings normal.Settings, keys []normal.RuleKey) Item {
	found := "not in effect, because the rules of Prometheus differ from " + settings.Path + ": " + listKeys(keys)
	return Item{AlertsFileItem, Warning, found, settings.RuleCommand()}
}

func listKeys(keys []normal.RuleKey) string {
	var sentences []string
	for _, key := range keys {
		sentences = append(sentences, key.Sentence())
	}
	return strings.Join(sentences, "; ")
}
