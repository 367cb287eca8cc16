package silence

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// inOwnAlertmanager completes a selector for the user's own Alertmanager, which can serve several clusters with the same node names and
// VMIDs. If the user has named no cluster, it takes the only one that has alerts, and fails if several have.
func (s Selection) inOwnAlertmanager(ctx context.Context, p prom.Client, selector prom.Selector) (prom.Selector, error) {
	namesNodeOrGuest := selector.Node != "" || selector.Guest != 0
	if namesNodeOrGuest && s.Labels["cluster"] == "" {
		switch clusters := clustersWithAlerts(ctx, p); len(clusters) {
		case 0:
		case 1:
			selector.Labels = map[string]string{"cluster": clusters[0]}
			maps.Copy(selector.Labels, s.Labels)
		default:
			return prom.Selector{}, fmt.Errorf("this Alertmanager has alerts of the clusters %s: select one, as with --label cluster=%s",
				plaintext.Line(strings.Join(clusters, ", ")), plaintext.Line(clusters[0]))
		}
	}

	return selector.WithAbsence(), nil
}

// clustersWithAlerts returns the sorted names of the clusters for which one of Quorate's alerts fires. It returns none if the alerts
// cannot be read, so that silencing still works.
func clustersWithAlerts(ctx context.Context, p prom.Client) []string {
	alerts, err := p.Alerts(ctx, `subject!=""`, `cluster!=""`)
	if err != nil {
		return nil
	}

	var names []string
	for _, a := range alerts {
		names = append(names, a.Labels["cluster"])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// OfCluster returns the silences that are not limited to another cluster.
func OfCluster(all []prom.Silence, name string) []prom.Silence {
	isOther := func(match string) bool {
		return strings.HasPrefix(match, "cluster=") && !strings.HasPrefix(match, "cluster=~") && match != "cluster="+name
	}
	return slices.DeleteFunc(slices.Clone(all), func(s prom.Silence) bool { return slices.ContainsFunc(s.Matches, isOther) })
}
