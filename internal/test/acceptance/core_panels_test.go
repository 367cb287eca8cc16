package acceptance

import (
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/paneltext"
	"github.com/quorate/quorate/internal/text/metricname"
)

// checkPanelsWithoutRules waits until each panel of the dashboards that need only the exporter shows this state of TestLabTheCoreAlone.
func checkPanelsWithoutRules(t *testing.T, w *workstation, state string) {
	t.Helper()
	// With a step of an hour, the last bar of a graph has all events of the test.
	variables := strings.NewReplacer("$__rate_interval", "45s", ":$__interval", ":15s", "$__interval", "1h", "$__range", "1h",
		"$job", "quorate", "$main_job", "quorate", "$cluster", ".*", "$node", ".*", "$guest", ".*", "$pool", ".*", "$vmid", ".*",
		"$top_cpu", ".*", "$top_memory", ".*", "$ha_bars", ".*")
	query := func(expr string) (model.Vector, error) {
		return w.samples(variables.Replace(metricname.WithJobVariables(dashboards.Resolve(expr))))
	}

	polling.Eventually(t, func() error {
		have, err := readPanelsWithoutRules(query)
		if err != nil {
			return err
		}

		if differences := have.Differences(panelsIn(state)); len(differences) > 0 {
			return errors.New(state + ":\n" + strings.Join(differences, "\n"))
		}
		return nil
	})
}

func readPanelsWithoutRules(query func(expr string) (model.Vector, error)) (paneltext.Texts, error) {
	return paneltext.Read(query, "quorum", "ceph", "ha", "migration")
}

// A new panel fails this test at once, and not only the lab before a release.
func TestEachPanelWithoutRulesHasAnExpectedText(t *testing.T) {
	panels, err := readPanelsWithoutRules(func(string) (model.Vector, error) { return nil, nil })
	if err != nil {
		t.Fatal(err)
	}

	// The last state has the names of all states.
	have, want := slices.Sorted(maps.Keys(panelsIn(incidents.QuorumLost))), slices.Sorted(maps.Keys(panels))
	if !slices.Equal(have, want) || len(healthyPanels()) != len(want) {
		t.Errorf("healthyPanels and its changes name the panels\n%q, but the dashboards have\n%q", have, want)
	}
}

// samples returns the result of a query to the workstation's Prometheus, with its values.
func (w *workstation) samples(query string) (model.Vector, error) {
	response, err := w.l.HTTPClient(w.node).PostForm("http://localhost:9090/api/v1/query", url.Values{"query": {query}})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	var reply struct {
		Error string
		Data  struct{ Result model.Vector }
	}
	if err := json.NewDecoder(response.Body).Decode(&reply); err != nil {
		return nil, err
	}
	if reply.Error != "" {
		return nil, errors.New(reply.Error)
	}
	return reply.Data.Result, nil
}
