package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// handmadeCluster returns a running cluster that Quorate did not build, and the file that import writes for it. It has a
// release of Ceph that Proxmox VE 9 does not support, no repository of Ceph, and OSDs on disks that the API does not list.
func handmadeCluster(t *testing.T) (fake *pvesim.Cluster, imported string) {
	t.Helper()
	old := pvesim.Machine{Ceph: "reef"}
	fake, err := pvesim.New(pvesim.Options{
		ClusterName: "homelab-cluster", RootPassword: provisionproof.RootPassword, Machines: []pvesim.Machine{old, old, old}, Start: time.Now(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	if err := errors.Join(fake.ServeSSH(), fake.SpreadCeph(1)); err != nil {
		t.Fatal(err)
	}
	fake.Advance(time.Minute)
	code, out, errs := quorateProvision("import", "-f", fileFor(t, fake))
	if code != 0 {
		t.Fatalf("import: exit %d\n%s\n%s", code, out, errs)
	}
	imported = filepath.Join(t.TempDir(), "imported.yaml")
	if err := os.WriteFile(imported, []byte(out), 0o600); err != nil {
		t.Fatal(err)
	}
	return fake, imported
}

func TestValidateAcceptsWhatImportWrites(t *testing.T) {
	_, file := handmadeCluster(t)
	code, out, errs := quorateProvision("validate", "-f", file)
	if code != 0 || !strings.Contains(out, "warning: CephVersion") || !strings.Contains(out, "[already the case in this cluster]") {
		t.Errorf("exit %d, want 0 and a warning about the release of Ceph\n%s\n%s", code, out, errs)
	}
}

func TestKnownErrorsDoNotCountForNewMachines(t *testing.T) {
	file, _ := labFile(t)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	edit := strings.NewReplacer("release: tentacle", "release: reef", "\nspec:\n", "\nspec:\n  knownErrors: [CephVersion]\n")
	if err := os.WriteFile(file, []byte(edit.Replace(string(text))), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out, errs := quorateProvision("preflight", "-f", file); code != exitPreflight || !strings.Contains(out, "error: CephVersion") {
		t.Errorf("exit %d, want an error about the release of Ceph\n%s\n%s", code, out, errs)
	}
}

func TestPlanOfAnImportedFileLeavesTheRepositories(t *testing.T) {
	_, file := handmadeCluster(t)
	if code, out, errs := quorateProvision("plan", "-f", file, "--detailed-exitcode"); code != 0 {
		t.Errorf("exit %d, want no changes\n%s\n%s", code, out, errs)
	}
}

func TestVerifyExpectsTheOSDsOfTheClusterIfTheFileHasNone(t *testing.T) {
	fake, file := handmadeCluster(t)
	if exit, _, stderr := fake.RunCommand(1, "systemctl stop ceph-osd@0", ""); exit != 0 {
		t.Fatal(stderr)
	}
	code, out, errs := quorateProvision("verify", "-f", file)
	if code != exitVerify || !strings.Contains(out, "3 OSDs, 2 up, 3 in") || !strings.Contains(out, "expected: 3 OSDs, all up and in") {
		t.Errorf("exit %d\n%s\n%s", code, out, errs)
	}
}

func TestALiveMigrationOfAnHAGuestIsNoFault(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	// The nodes have got a stand-in for this program, which verify would report as a difference.
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	withoutMonitoring, _, _ := strings.Cut(string(text), "  monitoring:")
	if err := os.WriteFile(file, []byte(withoutMonitoring), 0o600); err != nil {
		t.Fatal(err)
	}

	w.Fake.HoldTasks("qmigrate", true)
	if err := w.Fake.MigrateHA("vm:100", 2); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(5 * time.Minute)
	if code, out, errs := quorateProvision("verify", "-f", file); code != 0 {
		t.Errorf("verify: exit %d\n%s\n%s", code, out, errs)
	}
	if run, err := w.Apply(t.Context(), nil); err != nil || run.Writes > 0 {
		t.Errorf("apply: %d writes, %v", run.Writes, err)
	}

	w.Fake.KillGuest(100)
	w.Fake.Advance(20 * time.Second)
	if code, out, errs := quorateProvision("verify", "-f", file); code != exitVerify || !strings.Contains(out, `vm:100 (dns) is "migrate"`) {
		t.Errorf("verify after the guest has died: exit %d\n%s\n%s", code, out, errs)
	}
}

func TestStatusBesideANewClusterFile(t *testing.T) {
	if _, err := os.Stat(pve.DefaultFilesRoot); err == nil {
		t.Skip("this machine is a node of a cluster")
	}
	file, _ := labFile(t)
	if err := os.Unsetenv(rootPasswordVariable); err != nil { // labFile restores it
		t.Fatal(err)
	}
	t.Run("the template describes no cluster", func(t *testing.T) {
		t.Chdir(t.TempDir())
		if code, _, errs := quorateProvision("init"); code != 0 {
			t.Fatal(errs)
		}
		if code, _, errs := quorate("status"); code != exitFailed || !strings.Contains(errs, "no cluster found") || !strings.Contains(errs, "the machine that `quorate connect` has set up") {
			t.Errorf("exit %d, %s", code, errs)
		}
	})
	t.Run("the error names the file and the way without it", func(t *testing.T) {
		t.Chdir(filepath.Dir(file))
		code, _, errs := quorate("status")
		for _, want := range []string{"PVE_ROOT_PASSWORD is not set", "cluster.yaml in this directory", "--host NODE"} {
			if code != exitUnreachable || !strings.Contains(errs, want) {
				t.Errorf("exit %d, want %q in: %s", code, want, errs)
			}
		}
	})
}
