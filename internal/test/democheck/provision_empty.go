package democheck

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/packaging"
)

// emptyEntries run in the demo with empty machines. The first one that runs builds the cluster.
func emptyEntries() []Entry {
	empty := []string{"--empty"}
	return []Entry{
		{Command: "provision apply", Variant: "on empty machines", Run: emptyTour, Flags: empty, Indirect: true},
		{Command: "provision apply", Variant: "with a changed file", Run: applyChangedFiles, Flags: empty, Indirect: true},
		{Command: "provision apply", Variant: "with monitoring", Run: addMonitoring, Flags: empty, Indirect: true},
		{Command: "node add", Variant: "the spare machine", Run: addSpareMachine, Flags: empty, Indirect: true, Last: true},
	}
}

// typed runs a line in `quorate-lab shell`, after the first line of the tour.
func (d *Demo) typed(t *testing.T, line string) Result {
	t.Helper()
	return d.Shell(t, "bin/quorate-lab shell <<'END'\n"+lab.EmptyTour()[0].Command+"\n"+line+"\nEND")
}

// emptyTour types the commands that the demo has printed.
func emptyTour(t *testing.T, d *Demo) {
	if d.Lab.IsDemo() {
		t.Skip("it needs the demo with empty machines")
	}
	printed := cmp.Or(d.Printed, d.Lab.EmptyText())
	Contains(t, printed, "Simulated: Proxmox VE", "The password of root is "+lab.PVEPassword, "bin/quorate-lab --dir "+d.Lab.Dir()+" shell")
	_, text, _ := strings.Cut(printed, "in that shell:\n")
	text, _, _ = strings.Cut(text, "\n\n")
	tour := strings.Split(text, "\n")
	shows := [][]string{
		nil,
		{"cluster.yaml was written"},
		{"0 errors, 0 warnings", "create the cluster pve-cluster", "create an OSD on /dev/sdb"},
		{"pve-cluster: 10 of 10 checks passed"},
		{"6 OSDs, 6 up, 6 in", "pve-cluster: 10 of 10 checks passed"},
		{"0 changes made"},
		{"Cluster pve-cluster: healthy", "survives the loss of any one node"},
		{"Quorate: Yes", "Total votes: 3", "HEALTH_OK", "quorum pve1,pve2,pve3", "6 osds: 6 up", "256 active+clean"},
	}
	if len(tour) != len(shows) {
		t.Fatalf("the tour has %d lines, want %d", len(tour), len(shows))
	}
	if d.Lab.Running(1, "corosync") {
		t.Fatal("corosync runs before apply")
	}
	for i, line := range tour {
		d.typed(t, line).Want(t, 0, shows[i]...)
	}
}

// builtClusterFile returns the cluster file of the tour, after the tour.
func builtClusterFile(t *testing.T, d *Demo) string {
	t.Helper()
	path := filepath.Join(d.Lab.RootHome(), "cluster.yaml")
	if _, err := os.Stat(path); err != nil {
		emptyTour(t, d)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// applyChangedFiles applies files that the demo cannot build, and then one that it can.
func applyChangedFiles(t *testing.T, d *Demo) {
	file := builtClusterFile(t, d)
	applyWith := func(after, lines string) Result {
		changed := strings.Replace(file, after, after+lines, 1)
		if err := os.WriteFile(filepath.Join(d.Lab.RootHome(), "changed.yaml"), []byte(changed), 0o600); err != nil {
			t.Fatal(err)
		}
		return d.typed(t, "quorate provision apply --yes -f changed.yaml --ignore-preflight=all")
	}
	for _, tt := range []struct{ after, lines, why string }{
		{"\n  ceph:\n", "    mds: [pve1, pve2]\n", "its Ceph has no metadata servers"},
		{"\n    pools:\n", "      - {name: coded, pgNum: 16, erasure: {k: 2, m: 1}}\n", "its pools are replicated"},
		{"\nspec:\n", "  corosync: {qdevice: 10.77.0.9}\n", "it has no quorum device"},
	} {
		r := applyWith(tt.after, tt.lines)
		Contains(t, r.Text(), "the demo cannot build this: "+tt.why)
		if r.Exit == 0 {
			t.Errorf("the exit code is 0, although %s", tt.why)
		}
	}

	const guest = "  guests: [{vmid: 100, name: web, node: pve1, memory: 1024, disks: [{bus: scsi0, storage: vm-pool, size: 8G}], ha: {state: started}}]\n"
	applyWith("\nspec:\n", guest).Want(t, 0, "create vm:100", "ok ha-services")
	d.typed(t, "rbd info vm-pool/vm-100-disk-0").Want(t, 0, "size 8 GiB")
}

// addMonitoring follows "Add monitoring" of the guide "Build a cluster": first with the program itself, and then with a real package.
func addMonitoring(t *testing.T, d *Demo) {
	chapter := manual.Files()["docs/guides/build-cluster.md"]
	lines := regexp.MustCompile("(?s)## Add monitoring.*?```yaml\n(.*?)```").FindSubmatch(chapter)
	if lines == nil {
		t.Fatal("docs/guides/build-cluster.md has no example of monitoring")
	}

	file := builtClusterFile(t, d) + string(lines[1])
	program, err := os.ReadFile(filepath.Join(d.Dir, "bin", "quorate"))
	if err != nil {
		t.Fatal(err)
	}
	_, deb, err := packaging.Deb{Program: program, Version: "1.0.0"}.Build()
	if err != nil {
		t.Fatal(err)
	}

	for name, data := range map[string]string{
		"program.yaml": file,
		"package.yaml": strings.Replace(file, "# package:", "package:", 1),
		"quorate.deb":  string(deb),
	} {
		if err := os.WriteFile(filepath.Join(d.Lab.RootHome(), name), []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	d.typed(t, "quorate provision apply --yes -f program.yaml").Want(t, 0, "copy this quorate")
	d.typed(t, "quorate provision apply --yes -f package.yaml").Want(t, 0, "install quorate.deb")
	d.typed(t, "quorate provision apply --yes -f package.yaml").Want(t, 0, "0 changes made")
}

func addSpareMachine(t *testing.T, d *Demo) {
	builtClusterFile(t, d)
	line := regexp.MustCompile(`quorate node add .*`).FindString(d.Lab.EmptyText())
	d.typed(t, line+" --yes").Want(t, 0, "pve4: join the cluster")
	d.typed(t, "corosync-quorumtool -s").Want(t, 0, "Total votes: 4", "pve4")
}
