package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter"
)

func TestTokenServicesAreTheUnitsWithADirectory(t *testing.T) {
	root := t.TempDir()
	const systemctl = `#!/bin/sh
echo 'quorate@lab.service  loaded activating auto-restart Quorate exporter for the Proxmox VE cluster lab'
echo 'quorate@gone.service loaded failed     failed       Quorate exporter for the Proxmox VE cluster gone'
echo 'quorate@pve.service  loaded active     running      Quorate exporter for the Proxmox VE cluster pve'
case "$*" in *--all*) echo 'quorate@test.service loaded inactive dead Quorate exporter for the Proxmox VE cluster test' ;; esac
`
	if err := os.WriteFile(filepath.Join(root, "systemctl"), []byte(systemctl), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", root)
	for _, name := range []string{"lab", "pve", "test", "unused"} {
		if err := os.Mkdir(filepath.Join(root, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	want := []TokenService{
		{"quorate@lab", "auto-restart", root + "/lab"},
		{"quorate@pve", "running", root + "/pve"},
		{"quorate@test", "dead", root + "/test"},
	}
	if got := TokenServices(t.Context(), root); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAServiceThatDoesNotRunFailsAlthoughItsFlagsWork(t *testing.T) {
	works := Report{Items: []Item{{Name: "exporter", State: Absent}, {Name: "Proxmox VE's API", State: OK}}}
	for state, want := range map[string]bool{"running": true, "auto-restart": false, "failed": false} {
		if r := (TokenService{Unit: "quorate@pve", State: state}).Report(works, nil); r.OK() != want {
			t.Errorf("%s:\n%s", state, r.Text())
		}
	}
}

func TestWithoutItsFlagsTheReportOfATokenExporterHasNoPartsOfANode(t *testing.T) {
	const success = "quorate_scrape_collector_success"
	for metrics, want := range map[string][]string{
		success + `{collector="pve"} 1` + "\nquorate_remote_up 1": {"ok Proxmox VE's API"},
		success + `{collector="pve"} 0` + "\nquorate_remote_up 1": {"failed Proxmox VE's API"},
		success + `{collector="ha"} 0` + "\nquorate_remote_up 0":  {"failed HA manager", "failed Proxmox VE's API"},
	} {
		running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/-/scraped" {
				fmt.Fprintln(w, time.Now().Format(time.RFC3339), "127.0.0.1")
				return
			}
			fmt.Fprintln(w, metrics)
		}))
		defer running.Close()

		p := remoteProgram(t, time.Now().AddDate(1, 0, 0), running.Listener.Addr().String())
		p.Sources = exporter.Config{}
		for _, c := range p.Collectors {
			c.On = true
		}
		r, err := Here(t.Context(), p)

		var got []string
		for _, item := range r.Items {
			got = append(got, string(item.State)+" "+item.Name)
		}
		if err != nil || !slices.Equal(got, append([]string{"ok exporter", "ok Prometheus"}, want...)) {
			t.Errorf("want %q, got %v:\n%s", want, err, r.Text())
		}
	}
}
