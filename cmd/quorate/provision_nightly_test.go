package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A nightlyCheck is a machine that has a token, the CA and the cluster file, and no other access to the cluster.
type nightlyCheck struct {
	*testing.T
	fake *pvesim.Cluster
	dir  string // stands for /etc/quorate/pve
}

func newNightlyCheck(t *testing.T) nightlyCheck {
	testkit.Slow(t)
	file, w := labFile(t)
	n := nightlyCheck{t, w.Fake, filepath.Dir(file)}
	_, err := w.Apply(t.Context(), nil)
	n.must(err)

	w.Fake.AddUser("monitor@pve", "")
	n.must(w.Fake.Grant("/", "monitor@pve", "PVEAuditor"))
	token, err := w.Fake.AddToken("monitor@pve", "quorate", false)
	n.must(err)
	n.write("token", token+"\n")
	n.write("ca.pem", w.Fake.EtcPVE(1)["pve-root-ca.pem"])
	n.must(os.Symlink(os.Args[0], filepath.Join(n.dir, "quorate")))
	return n
}

func (n nightlyCheck) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func (n nightlyCheck) write(name, text string) {
	n.must(os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600))
}

func (n nightlyCheck) byHand(line string) {
	n.Helper()
	if code, _, stderr := n.fake.RunCommand(1, line, ""); code != 0 {
		n.Fatalf("%s: %s", line, stderr)
	}
	n.fake.Advance(time.Minute)
}

// wantRecipe runs the script of the guide as cron does, and returns its output.
func (n nightlyCheck) wantRecipe(code int, says ...string) string {
	n.Helper()
	guide, err := os.ReadFile("../../docs/guides/build-cluster.md")
	n.must(err)
	_, script, _ := strings.Cut(string(guide), "```sh\n#!/bin/sh\n")
	script, _, _ = strings.Cut(script, "```")

	before := len(n.fake.Calls())
	cmd := exec.CommandContext(n.Context(), "sh", "-c", strings.Replace(script, "/etc/quorate/pve", n.dir, 1))
	cmd.Env = []string{asProgram + "=1", "PATH=" + n.dir, "HOME=" + n.TempDir()}
	out, err := cmd.CombinedOutput()

	missing := slices.DeleteFunc(says, func(text string) bool { return strings.Contains(string(out), text) })
	if cmd.ProcessState.ExitCode() != code || len(missing) > 0 {
		n.Fatalf("%v, want exit code %d; missing: %q\n%s", err, code, missing, out)
	}
	for _, c := range n.fake.Calls()[before:] {
		if c.Method != "GET" {
			n.Errorf("the check sent %s %s", c.Method, c.Path)
		}
	}
	return string(out)
}

func TestTheNightlyCheckOfTheGuideShowsChangesByHand(t *testing.T) {
	n := newNightlyCheck(t)
	if out := n.wantRecipe(0); out != "" {
		t.Errorf("cron would mail this:\n%s", out)
	}

	n.byHand("pvesh set /nodes/pve1/ceph/pool/vm-storage --min_size 1")
	n.byHand("pvesh set /nodes/pve1/qemu/100/config --memory 512")
	n.byHand("pvesh set /nodes/pve1/qemu/100/config --onboot 1")
	n.byHand("pvesh set /nodes/pve1/qemu/100/config --scsi1 vm-storage:4")
	n.byHand("pvesh create /nodes/pve1/qemu --vmid 200 --name extra")
	n.byHand("pvesh create /cluster/ha/resources --sid vm:200")
	t.Log(n.wantRecipe(exitVerify, "differs from cluster.yaml",
		"min_size of pool vm-storage from 1 to 2", "memory 512 → 2048", "vm:100 (dns): onboot 1", "vm:100 (dns): disk scsi1",
		"guest vm:200 (extra) on pve1", "HA resource vm:200", "exporter: all settings of this step"))

	n.must(n.fake.Grant("/vms/200", "monitor@pve", "NoAccess"))
	n.wantRecipe(exitVerify, "/vms/200 (the ACL hides it")

	withoutRights, err := n.fake.AddToken("monitor@pve", "separate", true)
	n.must(err)
	n.write("token", withoutRights)
	n.wantRecipe(exitUnreachable, "was not checked", "lacks Sys.Audit on /", "pveum acl modify")

	n.write("cluster.yaml", "spec: [")
	n.wantRecipe(exitFailed, "was not checked")
}

func TestWhatOnlyTheClusterHasFailsOnlyAStrictCheck(t *testing.T) {
	n := newNightlyCheck(t)
	n.byHand("pvesh create /nodes/pve1/ceph/pool --name more")
	n.fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "EXTRA", Type: "hdd", Bytes: 4000e9})
	n.byHand("pvesh create /nodes/pve1/ceph/osd --dev /dev/sde")
	n.byHand("pvesh create /storage --storage iso --type dir --path /srv/iso")
	n.byHand("pvesh create /cluster/backup --id weekly --schedule sun --storage local --vmid 100")
	n.byHand("pvesh set /cluster/backup/nightly --exclude 100 --enabled 0")
	want := []string{"pool more", "storage iso of type dir", "backup job weekly", "nightly: exclude 100", "nightly: enabled 0", " on pve1\n"}

	// This file has the token and the CA itself, and names no way to check certificates.
	file := filepath.Join(n.dir, "cluster.yaml")
	text, err := os.ReadFile(file)
	n.must(err)
	head, rest, _ := strings.Cut(string(text), "  access:\n")
	_, rest, _ = strings.Cut(rest, "\n\n")
	n.write("cluster.yaml", fmt.Sprintf("%s  access: {api: {token: {file: %s/token}, tls: {caFile: %[2]s/ca.pem}}}\n%s", head, n.dir, rest))

	for command, wantCode := range map[string]int{"plan --detailed-exitcode": 0, "verify": 0, "verify --strict -o junit": exitVerify} {
		code, out, errs := quorateProvision(append(strings.Fields(command), "-f", file)...)
		out = strings.ReplaceAll(out, "&#xA;", "\n")
		if code != wantCode || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(out, text) }) {
			t.Errorf("%s: exit code %d, want %d and %q\n%s\n%s", command, code, wantCode, want, out, errs)
		}
		t.Log(errs, out)
	}
}
