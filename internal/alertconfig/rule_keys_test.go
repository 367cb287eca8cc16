package alertconfig

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

func TestKeysThatTheLoadedRulesLackAreNamed(t *testing.T) {
	const file = `alerts:
  StorageNearFull:
    threshold: 95
    for: 12h
    severity: critical
    labels: {team: storage}
groups:
  - name: own
    rules: [{alert: Own, expr: up == 0, labels: {severity: info}}]
`
	loadedFrom := func(path, cluster string) (loaded normal.LoadedRules) {
		for _, key := range readSettings(t, file).RuleKeys {
			loaded.Keys = append(loaded.Keys, normal.LoadedKey{Text: key.Text, Sum: key.Sum, File: path, Cluster: cluster})
		}
		return loaded
	}
	own := loadedFrom("alerts.yaml", "lab")
	all := []string{
		"line 4: for: 12h of StorageNearFull", "line 5: severity: critical of StorageNearFull", "line 6: team: storage of StorageNearFull",
		"line 8: the group own",
	}

	for name, c := range map[string]struct {
		old, edited string
		loaded      normal.LoadedRules
		want        []string
	}{
		"the shipped core":            {want: all},
		"the full set":                {loaded: normal.LoadedRules{IsFullSet: true}},
		"the file of this cluster":    {loaded: own},
		"the file of another cluster": {loaded: loadedFrom("other.yaml", "other"), want: all},
		"the file of a bundle":        {loaded: loadedFrom("copy.yaml", "")},
		"a new threshold and comment": {"95", "96\n    # full", own, nil},
		"a changed rule":              {"up == 0", "up < 1", own, all[3:]},
		"a removed key":               {"    severity: critical\n", "", own, []string{"removed from the file: severity: critical of StorageNearFull"}},
	} {
		var got []string
		for _, key := range readSettings(t, strings.Replace(file, c.old, c.edited, 1)).KeysNotInEffect(c.loaded) {
			got = append(got, key.Sentence())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("with %s: %q, want %q", name, got, c.want)
		}
	}
}
