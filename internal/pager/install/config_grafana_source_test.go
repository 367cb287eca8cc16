package install

import (
	"encoding/json"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestDashboardsOpenWithTheDataSourceOfThePager(t *testing.T) {
	files, err := config(t, "").Grafana("pve1")
	if err != nil {
		t.Fatal(err)
	}
	var provisioned struct{ Datasources []struct{ Name, UID string } }
	if err := yaml.Unmarshal(files[0].Data, &provisioned); err != nil {
		t.Fatal(err)
	}
	want := provisioned.Datasources[0]
	pages := 0
	for _, f := range files {
		if !strings.HasSuffix(f.Path, ".json") {
			continue
		}
		pages++
		var page struct {
			Templating struct {
				List []struct{ Current struct{ Text, Value string } }
			}
		}
		if err := json.Unmarshal(f.Data, &page); err != nil {
			t.Fatal(err)
		}
		if got := page.Templating.List[0].Current; got.Text != want.Name || got.Value != want.UID {
			t.Errorf("%s opens with %v, want %v", f.Path, got, want)
		}
	}
	if pages == 0 {
		t.Error("no dashboard is installed")
	}
}
