package install

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestTargetsFollowTheMembers(t *testing.T) {
	c := config(t, "")
	c.Nodes = c.Nodes[:2]
	c.Nodes[0].TLS = true
	c.Exporter = 9100
	const installed = "https://192.0.2.11:9100=pve1:9100 ://192.0.2.12:9100=pve2:9100"
	cluster := func(nodes ...pve.Member) pve.Members {
		return pve.Members{Node: "pve1", Name: "home", Quorate: true, Nodes: nodes}
	}
	one, two := pve.Member{Name: "pve1", IP: "198.51.100.1"}, pve.Member{Name: "pve2"}
	withoutQuorum := cluster(one)
	withoutQuorum.Quorate = false
	for name, tt := range map[string]struct {
		members pve.Members
		want    string
	}{
		"known nodes keep their address":      {cluster(one, two), installed},
		"a new node is like the own one":      {cluster(one, two, pve.Member{Name: "pve3", IP: "2001:db8::3"}), installed + " https://[2001:db8::3]:9100=pve3:9100"},
		"a new node that was not online yet":  {cluster(one, two, pve.Member{Name: "pve3"}), installed},
		"a removed node":                      {cluster(one), "https://192.0.2.11:9100=pve1:9100"},
		"without quorum, the list can be old": {withoutQuorum, installed},
		"pmxcfs in local mode":                {pve.Members{Node: "pve1"}, installed},
		"this node was removed":               {cluster(two), installed},
	} {
		f := Follower{File: filepath.Join(t.TempDir(), "nodes.json"), Log: slog.New(slog.DiscardHandler)}
		if err := os.WriteFile(f.File, c.targets(c.Nodes[0]), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := f.update(tt.members); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(f.File)
		if err != nil {
			t.Fatal(err)
		}
		var all targets
		if err := json.Unmarshal(text, &all); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, one := range all {
			got = append(got, fmt.Sprintf("%s://%s=%s", one.Labels["__scheme__"], one.Addresses[0], one.Labels["instance"]))
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
		// Else each run of setup would have a change.
		again := c
		again.Members = tt.members
		if len(all) > len(c.Nodes) && string(again.targets(c.Nodes[0])) != string(text) {
			t.Errorf("%s: the installation writes another file", name)
		}
	}
}

func TestAFileWithoutTargetsIsAnError(t *testing.T) {
	for _, text := range []string{"", "null", "[]", "{}"} {
		f := Follower{File: filepath.Join(t.TempDir(), "nodes.json"), Log: slog.New(slog.DiscardHandler)}
		if err := os.WriteFile(f.File, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if err := f.update(pve.Members{}); err == nil || !strings.Contains(err.Error(), "run `quorate setup`") {
			t.Errorf("%q: error %v", text, err)
		}
	}
}
