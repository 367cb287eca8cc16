package install

import (
	"net/netip"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/manual"
)

func TestAPagerLinksToItsOwnExporter(t *testing.T) {
	c := config(t, "")
	c.Nodes[1] = Node{Name: "pve2", Addr: netip.MustParseAddr("2001:db8::2"), Port: 9100, TLS: true}
	for i, base := range []string{"http://192.0.2.11:9921", "https://[2001:db8::2]:9100"} {
		files, err := c.Files(c.Pagers[i])
		if err != nil {
			t.Fatal(err)
		}
		grafana, err := c.Grafana(c.Pagers[i].Name)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range append(files, grafana...) {
			if strings.Contains(string(f.Data), "github.com/quorate") {
				t.Errorf("%s links to the source", f.Path)
			}
			if strings.Contains(f.Path, "/rules/") {
				checkLinks(t, f, base)
			}
		}
	}
}

// checkLinks compares the link of each alert with what `quorate runbook` shows for its name.
func checkLinks(t *testing.T, f File, base string) {
	var file struct{ Groups []alerts.Group }
	if err := yaml.Unmarshal(f.Data, &file); err != nil {
		t.Fatalf("%s: %v", f.Path, err)
	}
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			if r.Alert == "" {
				continue
			}
			topic, ok := manual.Find(r.Alert)
			if !ok {
				t.Errorf("%s has no runbook", r.Alert)
			}
			if link := r.Annotations["runbook_url"]; link != "" && link != base+topic.Path() {
				t.Errorf("%s links to %s, want %s", r.Alert, link, base+topic.Path())
			}
		}
	}
}
