package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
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
