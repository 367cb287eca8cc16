package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestCheckOfAPrometheusThatDoesNotAnswer(t *testing.T) {
	address := testkit.Address(t)
	var out, errs strings.Builder
	code := run([]string{"check", "--prometheus", "http://me:secret@" + address, "--output=json"}, &out, &errs)
	var report check.Report
	if err := json.Unmarshal([]byte(out.String()), &report); err != nil {
		t.Fatal(err, errs.String())
	}
	if code != 6 || report.Machine != "http://"+address || report.Items[0].State != check.Unknown || strings.Contains(out.String()+errs.String(), "secret") {
		t.Errorf("exit code %d: %s%s", code, &out, &errs)
	}
	for _, args := range [][]string{{"check", "--prometheus", address, "--all"}, {"check", "--alertmanager", address}} {
		if code := run(args, &out, &errs); code != exitSyntax {
			t.Errorf("%v: exit code %d", args, code)
		}
	}
}

func TestEachTokenServiceIsCheckedWithItsOwnFiles(t *testing.T) {
	sim, err := pvesim.New(pvesim.Options{Nodes: 1, Standalone: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)
	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	if err := errors.Join(err, sim.Grant("/", "monitor@pve", "PVEAuditor")); err != nil {
		t.Fatal(err)
	}
	certificate, err := nodes.CertificateShown(t.Context(), sim.Node(1).Addr())
	if err != nil {
		t.Fatal(err)
	}

	good, bad := t.TempDir(), t.TempDir()
	inDirWith(t, map[string]string{
		good + "/token": token,
		good + "/flags": fmt.Sprintf("--pve.url %s\n--pve.fingerprint %x\n--pve.token-file token\n--web.listen-address %s",
			sim.Node(1).Addr(), sha256.Sum256(certificate.Raw), testkit.Address(t)),
		bad + "/flags": "\n--pve.ulr=s3cret",
	})

	var out strings.Builder
	f := connectionFlags{format: new("text"), noColor: new(true)}
	code, err := f.checkTokenServices(t.Context(), &out, []check.TokenService{
		{Unit: "quorate@lab", State: "auto-restart", Dir: bad},
		{Unit: "quorate@pve", State: "running", Dir: good},
	})

	want := regexp.MustCompile(`(?s)^FAIL service .*FAIL flags +\S+/flags:2: unknown flag --pve.ulr.*\nquorate@lab: 0 ok, 2 failed\n\n` +
		`ok +service .*ok +Proxmox VE's API +1 nodes.*\nquorate@pve: \d+ ok, 0 failed`)
	if err != nil || code != exitVerify || !want.MatchString(out.String()) || strings.Contains(out.String(), "s3cret") {
		t.Errorf("exit code %d, %v:\n%s", code, err, &out)
	}
}

func TestTheAuditGetsTheMetricsOfEachTokenServiceThatAnswers(t *testing.T) {
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, metricname.ScrapeCollectorSuccess+`{collector="pve"} 1`)
		fmt.Fprintln(w, metricname.GuestBackupState+`{id="qemu/100",storage="pbs"} 8`)
	}))
	defer exporter.Close()

	good, bad := t.TempDir(), t.TempDir()
	inDirWith(t, map[string]string{
		good + "/flags": "--web.listen-address=" + exporter.Listener.Addr().String(),
		bad + "/flags":  "--pve.ulr=pve1",
		"here":          "",
	})

	all := localMetrics(t.Context(), []check.TokenService{{Dir: bad}, {Dir: good}})
	if len(all) != 1 || !all[0].Is(metricname.GuestBackupState, 8) {
		t.Errorf("got %v", all)
	}
	if _, err := os.Stat("here"); err != nil {
		t.Errorf("the working directory has changed: %v", err)
	}
}

// failedItems returns the names of the failed items in the JSON of a check. That must be one report, with the name of this machine.
func failedItems(t *testing.T, output string) (names []string) {
	t.Helper()
	var r check.Report
	if err := json.Unmarshal([]byte(output), &r); err != nil {
		t.Fatalf("%v:\n%s", err, output)
	}
	if host, err := os.Hostname(); err != nil || r.Machine != strings.Split(host, ".")[0] {
		t.Errorf("the machine is %q, but the host name is %q, %v", r.Machine, host, err)
	}

	for _, item := range r.Items {
		if item.State == check.Failed {
			names = append(names, item.Name)
		}
	}
	return names
}

func TestTheJSONOfSeveralTokenServicesIsOneReport(t *testing.T) {
	dir := t.TempDir()
	inDirWith(t, map[string]string{dir + "/flags": "--pve.ulr=pve1"})

	var out strings.Builder
	f := connectionFlags{format: new("json")}
	code, err := f.checkTokenServices(t.Context(), &out, []check.TokenService{
		{Unit: "quorate@lab", State: "running", Dir: dir},
		{Unit: "quorate@pve", State: "failed", Dir: dir},
	})

	if got := failedItems(t, out.String()); err != nil || code != exitVerify || !slices.Equal(got, []string{"flags", "service", "flags"}) {
		t.Errorf("exit code %d, %v:\n%s", code, err, &out)
	}
}

func TestAWrongURLInAFileHasTheExitCodeOfTheCommandLine(t *testing.T) {
	inDirWith(t, map[string]string{"token": "monitor@pve!quorate=s3cret", "flags": "--pve.token-file=token\n--pve.url=http://127.0.0.1:1"})
	listen := " --web.listen-address=" + testkit.Address(t)

	for _, url := range []string{"http://s3cret", "https://s3cret:8006,https://b:8006"} {
		saveFile(t, "wrong", "\n--pve.url="+url)
		code, _, errs := command("serve", "@wrong", "--help")
		if code != exitFailed || !strings.Contains(errs, "wrong:2: --pve.url: the value is not the URL of a node") || strings.Contains(errs, "s3cret") {
			t.Errorf("%s: exit code %d: %s", url, code, errs)
		}
	}

	for line, want := range map[string]string{"check -o json -- @flags": "flags:2: --pve.url", "check -o json @flags --": "the scheme must be https"} {
		code, out, _ := command(strings.Fields(line + listen)...)
		if code != exitVerify || !slices.Equal(failedItems(t, out), []string{"flags"}) || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}
}
