package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/test/testkit"
)

// An alertmanager is Debian's program, with alerts about two guests and a node.
type alertmanager struct{ url string }

func startAlertmanager(t *testing.T) alertmanager {
	t.Helper()
	testkit.Slow(t)
	dir := t.TempDir()
	config := filepath.Join(dir, "alertmanager.yml")
	if err := os.WriteFile(config, []byte("route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", testkit.Port(t))
	cmd := exec.CommandContext(t.Context(), "prometheus-alertmanager",
		"--config.file="+config, "--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address=")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it
	a := alertmanager{url: "http://" + address}
	const alerts = `[
		{"labels": {"alertname": "GuestDown", "id": "lxc/100", "node": "pve1"}, "annotations": {"summary": "100 does not run"}},
		{"labels": {"alertname": "GuestDown", "id": "qemu/1001", "node": "pve2"}, "annotations": {"summary": "1001 does not run"}},
		{"labels": {"alertname": "ReplicationFailed", "id": "100-0"}, "annotations": {"summary": "100 is not replicated"}},
		{"labels": {"alertname": "VMStoppedByError", "vmid": "100"}, "annotations": {"summary": "100 was stopped"}},
		{"labels": {"alertname": "DiskDamaged", "node": "pve2", "serial": "S1"}, "annotations": {"summary": "S1 is damaged"}}]`
	poll := testkit.Poll{Every: 50 * time.Millisecond, Limit: time.Minute}
	poll.Eventually(t, func() error {
		resp, err := http.Post(a.url+"/api/v2/alerts", "application/json", strings.NewReader(alerts))
		if err != nil {
			return err
		}
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("Alertmanager takes no alerts: %s", resp.Status)
		}
		return nil
	})
	return a
}

func (a alertmanager) silence(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, out, errs := command(append(append([]string{"silence"}, args...), "--alertmanager", a.url)...)
	if code != want {
		t.Fatalf("%q: exit %d, want %d\n%s%s", args, code, want, out, errs)
	}
	return out + errs
}

func (a alertmanager) list(t *testing.T) (all []client.Silence) {
	t.Helper()
	if err := json.Unmarshal([]byte(a.silence(t, 0, "list", "-o", "json")), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestASilenceMatchesWhatItsFlagsSayUntilItIsEnded(t *testing.T) {
	a := startAlertmanager(t)
	listed := regexp.MustCompile(`(?m)^  \w+: (.*)$`)
	for _, tt := range []struct{ flags, subject, alerts string }{
		{"--guest 100", "guest 100", "100 does not run, 100 is not replicated, 100 was stopped"},
		{"--guest vm:1001 --alert GuestDown", "alert GuestDown, guest 1001", "1001 does not run"},
		{"--node pve2", "node pve2", "S1 is damaged, 1001 does not run"},
		{"--label serial=S1 --alert DiskDamaged", "alert DiskDamaged, serial=S1", "S1 is damaged"},
		{"--node pve.", "node pve.", ""},
	} {
		var alerts []string
		for _, line := range listed.FindAllStringSubmatch(a.silence(t, 0, strings.Fields("add --for 3d "+tt.flags)...), -1) {
			alerts = append(alerts, line[1])
		}
		if got := strings.Join(alerts, ", "); got != tt.alerts {
			t.Errorf("%s matches %q, want %q", tt.flags, got, tt.alerts)
		}
		all := a.list(t)
		if len(all) != 1 || strings.Join(all[0].Matches, ", ") != tt.subject || time.Until(all[0].Ends).Round(time.Hour) != 72*time.Hour {
			t.Fatalf("%s: the list is %+v", tt.flags, all)
		}
		a.silence(t, 0, "end", all[0].ID(), all[0].ID())
		if got := a.silence(t, 0, "list"); got != "There are no silences.\n" {
			t.Errorf("%s: after its end:\n%s", tt.flags, got)
		}
	}
}

func TestAWrongIDEndsNoSilence(t *testing.T) {
	a := startAlertmanager(t)
	a.silence(t, 0, "add", "--node", "pve1", "--comment", "a\x1b[2J\nb")
	if got := a.silence(t, exitFailed, "end", a.list(t)[0].ID(), "xyz"); !strings.Contains(got, `no silence has the ID "xyz"`) {
		t.Errorf("the error is %q", got)
	}
	if got := a.silence(t, 0, "list"); !strings.Contains(got, "node pve1") || !strings.HasSuffix(got, `a\x1b[2J b`+"\n") {
		t.Errorf("the list is %q", got)
	}
}

func TestWrongSilencesAreRefused(t *testing.T) {
	nobody := fmt.Sprint("http://me:secret@127.0.0.1:", testkit.Port(t))
	for flags, want := range map[string]struct {
		code int
		text string
	}{
		"--for 2h":                {exitSyntax, "nothing is selected"},
		"--node pve1 --for 2":     {exitSyntax, "write it as 30m or 3d"},
		"--alert A --guest=":      {exitSyntax, "--guest is empty"},
		"--node a --node b":       {exitSyntax, "add a silence for each"},
		"--label a=1 --label a=2": {exitSyntax, "has two values"},
		"--guest mail":            {exitSyntax, "write its VMID"},
		"--label serial=":         {exitSyntax, "is not a label with a value"},
		"--node pve1 --for 2h":    {exitUnreachable, "read the silences from Alertmanager: dial tcp"},
	} {
		code, _, errs := command(strings.Fields("silence add --alertmanager " + nobody + " " + flags)...)
		if code != want.code || !strings.Contains(errs, want.text) || strings.Contains(errs, "secret") {
			t.Errorf("%s: exit %d, %q", flags, code, errs)
		}
	}
}
