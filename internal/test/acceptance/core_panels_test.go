package acceptance

import (
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"testing"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/paneltext"
)

// checkPanelsWithoutRules waits until each panel of the dashboards that need only the exporter shows this state of TestLabTheCoreAlone.
func checkPanelsWithoutRules(t *testing.T, w *workstation, state string) {
	t.Helper()
	// With a step of an hour, the last bar of a graph has all events of the test.
	variables := strings.NewReplacer("$__rate_interval", "45s", ":$__interval", ":15s", "$__interval", "1h", "$__range", "1h",
		"$job", "quorate", "$main_job", "quorate", "$cluster", ".*", "$node", ".*", "$guest", ".*", "$pool", ".*", "$vmid", ".*")
	query := func(expr string) (model.Vector, error) {
		return w.samples(variables.Replace(rulegen.WithJobVariables(dashboards.Resolve(expr))))
	}

	polling.Eventually(t, func() error {
		have, err := paneltext.Read(query, "quorum", "ceph", "ha", "migration")
		if err != nil {
			return err
		}

		want := panelsIn(state)
		differences := have.Differences(want)
		for name := range have {
			if _, isChecked := want[name]; !isChecked {
				differences = append(differences, "healthyPanels lacks "+name)
			}
		}
		if len(differences) > 0 {
			return errors.New(state + ":\n" + strings.Join(differences, "\n"))
		}
		return nil
	})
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
