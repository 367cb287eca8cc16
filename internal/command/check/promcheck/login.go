package promcheck

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
)

// checkLogins finds each Alertmanager that needs a login, while Prometheus has it as a static target without one. The other checks cannot
// see that, because they log in themselves. It asks at the addresses of Prometheus, since p.Alertmanager can be a proxy with its own login.
func checkLogins(ctx context.Context, p prom.Client, all []*url.URL) (items []check.Item) {
	config, _ := p.Config(ctx) // the check of the external labels reports an error
	p.PasswordFiles = nil

	for _, address := range all {
		entries := bundle.AlertmanagerEntries(config, func(target string) bool { return target == address.Host })
		var same bool
		if p.Alertmanager, same = p.AddressFromHere(*address); !same || entries == nil || slices.ContainsFunc(entries, hasLogin) {
			continue
		}
		if _, err := p.Status(ctx); prom.HasStatus(err, http.StatusUnauthorized) {
			items = append(items, failed(alertmanagerItem, address.Host+" needs a login, and Prometheus has none for it, so no alert is sent there",
				"in `alerting` of prometheus.yml, add basic_auth to this entry, or delete it if another one has the login; then reload Prometheus. "+
					"`quorate connect` prints the login of its own Alertmanager if the file lacks it"))
		}
	}
	return items
}

func hasLogin(entry *yaml.Node) bool {
	return slices.ContainsFunc([]string{"basic_auth", "authorization", "oauth2", "sigv4", "http_headers"},
		func(key string) bool {
			value := yamledit.Get(entry, key)
			return value != nil && len(value.Content) > 0 // Prometheus 2.53 shows `http_headers: null` in each entry
		})
}
