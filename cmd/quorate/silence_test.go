package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/silence"
	"github.com/quorate/quorate/internal/prom"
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

func (a alertmanager) list(t *testing.T) (all []prom.Silence) {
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
		{"--node pve2", "node pve2", "S1 is damaged"},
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
		"--node a --from=":        {exitSyntax, `--from: "" is not a time`},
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

func TestASilenceForANodeCoversOnlyTheWarningsOfItsAbsence(t *testing.T) {
	a := startAlertmanager(t)
	covered := []string{
		"alertname=NodeNotBack severity=warning subject=quorum node=pve3",
		"alertname=ClusterQuorumAtRisk severity=warning subject=quorum",
		"alertname=CephPGsDegraded severity=warning subject=ceph",
		"alertname=CephHealthWarning severity=warning subject=ceph name=OSD_FLAGS",
		"alertname=CephHealthWarning severity=warning subject=ceph name=MDS_INSUFFICIENT_STANDBY",
	}
	sent := []string{
		"alertname=NodeDown severity=critical subject=quorum node=pve1",
		"alertname=CephOSDDown severity=warning subject=ceph node=pve1",
		"alertname=ClusterQuorumLost severity=critical subject=quorum",
		"alertname=CephPGsInactive severity=critical subject=ceph",
		"alertname=CephHealthWarning severity=warning subject=ceph name=SLOW_OPS",
		"alertname=CephPGsDegraded severity=critical subject=ceph",              // a user has raised its severity
		"alertname=CephPGsDegraded severity=warning",                            // a user's own rule
		"alertname=CephPGsDegraded severity=warning subject=ceph cluster=other", // another cluster
	}
	for _, alert := range slices.Concat(covered, sent) {
		a.fire(t, alert)
	}

	for flags, want := range map[string][]string{
		"--node pve3":                      covered,
		"--node pve3 --alert NodeNotBack":  covered[:1],
		"--node pve3 --label subject=ceph": nil,
	} {
		a.silence(t, 0, strings.Fields("add --label cluster=pve "+flags)...)
		a.wantHiddenAndEnd(t, flags, want...)
	}
}

// wantHiddenAndEnd checks the summaries of the alerts that the only silence hides, and then ends it.
func (a alertmanager) wantHiddenAndEnd(t *testing.T, flags string, want ...string) {
	t.Helper()
	alerts, err := prom.Direct("", a.url).Alerts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, alert := range alerts {
		if alert.IsSuppressed() {
			got = append(got, alert.Annotations["summary"])
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("%s hides %q, want %q", flags, got, want)
	}

	a.silence(t, 0, "end", a.list(t)[0].ID())
	if all := a.list(t); len(all) > 0 {
		t.Fatalf("%s: after its end, the list is %+v", flags, all)
	}
}

func TestASilenceForANodeHidesNoAlertAboutItsGuests(t *testing.T) {
	a := startAlertmanager(t)
	const (
		nodeDown = "alertname=NodeDown severity=critical subject=quorum node=pve3"
		exporter = "alertname=InstanceDown severity=warning node=pve3 id=node/pve3"
		failover = "alertname=HAFailoverFailed severity=critical subject=ha node=pve3 id=qemu/300"
		storage  = "alertname=GuestStorageLost severity=critical subject=backups node=pve3 storage=nas"
	)
	for _, alert := range []string{
		nodeDown, exporter, failover, storage,
		"alertname=GuestDown severity=critical subject=guests node=pve3 id=lxc/301",
		"alertname=GuestStillDown severity=warning subject=guests node=pve3 id=lxc/302",
		"alertname=HARecoveryStuck severity=critical subject=ha node=pve3 id=qemu/303",
		"alertname=HAServiceFrozenOnDeadNode severity=critical subject=ha node=pve3 id=qemu/304",
		"alertname=VMStoppedByError severity=critical subject=migration node=pve3 vmid=305",
		"alertname=HAFenceNotConfirmed severity=critical subject=ha node=pve3",
	} {
		a.fire(t, alert)
	}

	for flags, want := range map[string][]string{
		"--node pve3":                           {nodeDown, exporter},
		"--label node=pve3":                     {nodeDown, exporter},
		"--node pve3 --label severity=critical": {nodeDown},
		"--node pve3 --alert HAFailoverFailed":  {failover},
		"--node pve3 --guest 300":               {failover},
		"--node pve3 --label id=qemu/300":       {failover},
		"--node pve3 --alert GuestStorageLost":  {storage},
	} {
		out := a.silence(t, 0, strings.Fields("add "+flags)...)
		if says := strings.Contains(out, "Alerts about its guests are still sent"); says != (want[0] == nodeDown) {
			t.Errorf("%s prints:\n%s", flags, out)
		}
		a.wantHiddenAndEnd(t, flags, want...)
	}
}

func TestASilenceHidesNothingOfAnotherCluster(t *testing.T) {
	const degraded = "alertname=CephPGsDegraded severity=warning subject=ceph"
	const nodeDown = "alertname=NodeDown severity=critical subject=quorum node=pve3"
	const guestDown = "alertname=GuestDown severity=critical subject=guests id=qemu/300"
	const inLab = " cluster=lab"

	t.Run("no alert fires yet", func(t *testing.T) {
		a := startAlertmanager(t)
		out := a.silence(t, 0, "add", "--node", "pve3")
		if !strings.Contains(out, "It applies to each cluster") || !strings.Contains(out, "absence") || !strings.Contains(out, "--label cluster=NAME") {
			t.Error(out)
		}
		a.fire(t, nodeDown)
		a.fire(t, degraded+inLab)
		a.wantHiddenAndEnd(t, "--node pve3", nodeDown)
	})

	for flags, want := range map[string][]string{"--node pve3": {degraded, nodeDown}, "--guest 300": {guestDown}} {
		t.Run("the other cluster fails after "+flags, func(t *testing.T) {
			a := startAlertmanager(t)
			a.fire(t, degraded)
			if out := a.silence(t, 0, strings.Fields("add "+flags)...); !strings.Contains(out, "only to the cluster pve") {
				t.Error(out)
			}
			for _, alert := range []string{nodeDown, guestDown, degraded + inLab, nodeDown + inLab, guestDown + inLab} {
				a.fire(t, alert)
			}
			a.wantHiddenAndEnd(t, flags, want...)

			const refusal = "alerts of the clusters lab, pve: select one, as with --label cluster=lab"
			if out := a.silence(t, exitFailed, strings.Fields("add "+flags)...); !strings.Contains(out, refusal) || len(a.list(t)) > 0 {
				t.Errorf("with alerts of both clusters:\n%s", out)
			}
			a.silence(t, 0, strings.Fields("add --label cluster=pve "+flags)...)
			a.wantHiddenAndEnd(t, flags, want...)
		})
	}
}

func TestASilenceForANodeNeedsNoLabelWithOneCluster(t *testing.T) {
	a := startAlertmanager(t)
	a.fire(t, "alertname=CephPGsDegraded severity=warning subject=ceph")
	a.fire(t, "alertname=Watchdog cluster=kubernetes")
	if out := a.silence(t, 0, "add", "--node", "pve3"); !strings.Contains(out, "  CephPGsDegraded: ") {
		t.Error(out)
	}
}

// fire adds an alert of the cluster pve. Its summary is the text of its labels.
func (a alertmanager) fire(t *testing.T, text string) {
	t.Helper()
	labels := map[string]string{"cluster": "pve"}
	for label := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(label, "=")
		labels[name] = value
	}
	body, err := json.Marshal([]map[string]map[string]string{{"labels": labels, "annotations": {"summary": text}}})
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.Post(a.url+"/api/v2/alerts", "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
}

func TestAPlannedSilenceHidesNothingBeforeItsStart(t *testing.T) {
	a := startAlertmanager(t)
	from := time.Now().Add(72 * time.Hour).Truncate(time.Minute)
	out := a.silence(t, 0, "add", "--node", "pve2", "--from", from.Format("Mon 15:04"), "--for", "4h")
	if !strings.Contains(out, "from "+from.Format("2006-01-02 15:04")) {
		t.Errorf("the output lacks the start:\n%s", out)
	}

	all := a.list(t)
	if len(all) != 1 || !all[0].Begins.Equal(from) || !all[0].Ends.Equal(from.Add(4*time.Hour)) {
		t.Fatalf("the list is %+v", all)
	}
	if hidden, err := silence.Matched(t.Context(), prom.Direct("", a.url), all[0]); err != nil || hidden != nil {
		t.Errorf("it hides %q now: %v", hidden, err)
	}
	a.silence(t, 0, "end", all[0].ID())
	if all := a.list(t); len(all) > 0 {
		t.Errorf("after its end, the list is %+v", all)
	}
}
