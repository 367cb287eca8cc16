package backup

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// newBackup returns a Backup to dir, and its key.
func newBackup(t *testing.T, dir string, n int) (Backup, []age.Identity) {
	t.Helper()
	key := filepath.Join(t.TempDir(), "key")
	public, err := NewKey(key)
	if err != nil {
		t.Fatal(err)
	}
	b, err := Parse(dir, n, []string{public})
	if err != nil {
		t.Fatal(err)
	}
	ids, err := ReadKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return b, ids
}

func TestBackupContainsAllFilesAndNeedsItsKey(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			l, dir := operatelab.New(t, v), t.TempDir()
			b, ids := newBackup(t, dir, 30)
			before := len(l.Writes())
			r, err := Create(t.Context(), l.Cluster, b)
			if err != nil || !r.OK() {
				t.Fatal(r, err)
			}
			const note = "/etc/pve/priv/quorate-backup"
			want := []string{"SSH tee " + note + ".new-quorate", "SSH mv -f " + note + ".new-quorate " + note}
			if w := l.Writes(); !slices.Equal(w[before:], want) || !r.Noted {
				t.Errorf("a backup writes: %v", w[before:])
			}
			list, err := ShowArchive(r.Archive, ids)
			if err != nil {
				t.Fatal(err)
			}
			if r.Files != len(list.Files) {
				t.Errorf("%d files were reported, and %d are in the archive", r.Files, len(list.Files))
			}
			var names []string
			for _, f := range list.Files {
				names = append(names, f.Name)
			}
			for _, want := range []string{"manifest.json", "etc/pve/storage.cfg", "etc/pve/corosync.conf", "etc/pve/nodes/pve1/qemu-server/100.conf",
				"nodes/pve1/etc/hosts", "nodes/pve3/etc/corosync/corosync.conf", "nodes/pve2/packages", "nodes/pve2/disks.json", "ceph/crushmap", "ceph/monmap", "ceph/config.json", "ceph/keyring"} {
				if !slices.Contains(names, want) {
					t.Errorf("%s is missing in %v", want, names)
				}
			}
			for _, n := range names {
				if strings.HasSuffix(n, "lrm_status") || strings.HasSuffix(n, "manager_status") || strings.HasPrefix(n, "etc/pve/.") {
					t.Errorf("%s would be wrong after a restore", n)
				}
			}
			_, others := newBackup(t, dir, 30)
			if _, err := ShowArchive(r.Archive, others); err == nil || !strings.Contains(err.Error(), "another key") {
				t.Errorf("another key: %v", err)
			}
		})
	}
}

func TestIncompleteBackupRemovesNoArchive(t *testing.T) {
	testkit.Slow(t)
	l, dir := operatelab.New(t, pvesim.V92), t.TempDir()
	b, ids := newBackup(t, dir, 2)
	var whole []string
	for range 3 {
		r, err := Create(t.Context(), l.Cluster, b)
		if err != nil || !r.OK() {
			t.Fatal(r, err)
		}
		whole = append(whole, filepath.Base(r.Archive))
		l.Fake.Advance(24 * time.Hour)
	}
	if err := l.Fake.SetNodeDown(2, true); err != nil {
		t.Fatal(err)
	}
	part, err := Create(t.Context(), l.Cluster, b)
	if err != nil || part.OK() || !strings.HasPrefix(part.Missing[0], "pve2: connect") {
		t.Fatal(part, err)
	}
	if names := namesIn(t, dir); !slices.Equal(names, []string{whole[1], whole[2], filepath.Base(part.Archive)}) {
		t.Errorf("%v are there, of %v and %s", names, whole, part.Archive)
	}
	d, err := CompareArchives(filepath.Join(dir, whole[2]), part.Archive, ids)
	if err != nil || !slices.Contains(d.Removed, "nodes/pve2/etc/hosts") || slices.Contains(d.Changed, "nodes/pve1/etc/hosts") {
		t.Errorf("%+v %v", d, err)
	}
	if err := l.Fake.SetNodeDown(2, false); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(5 * time.Minute)
	last, err := Create(t.Context(), l.Cluster, b)
	if err != nil || !last.OK() {
		t.Fatal(last, err)
	}
	if names := namesIn(t, dir); !slices.Equal(names, []string{whole[2], filepath.Base(last.Archive)}) {
		t.Errorf("%v are left", names)
	}
}

func TestKeepZeroKeepsIncompleteArchives(t *testing.T) {
	dir := t.TempDir()
	all := []string{"quorate-lab-20260101T030000Z-incomplete.tar.gz.age", "quorate-lab-20260102T030000Z.tar.gz.age"}
	for _, name := range all {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if removed, err := removeOld(dir, "lab", 0); err != nil || !slices.Equal(namesIn(t, dir), all) {
		t.Errorf("removed %v, %v", removed, err)
	}
}

func namesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// TestArchiveKeepsModesAndLinks creates and extracts an archive with the files of a real tar.
func TestArchiveKeepsModesAndLinks(t *testing.T) {
	from := t.TempDir()
	script := `mkdir -p etc/network etc/ssl && echo "auto lo" >etc/network/interfaces && chmod 640 etc/network/interfaces &&
		ln -s network/interfaces etc/link && ln etc/network/interfaces etc/hard && mkfifo etc/pipe && ln -s /etc/passwd etc/out &&
		tar --create --gzip --ignore-failed-read --one-file-system etc nothing`
	cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
	cmd.Dir = from
	data, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	files, err := unpack(string(data), "nodes/pve1")
	if err != nil {
		t.Fatal(err)
	}
	b, ids := newBackup(t, t.TempDir(), 1)
	archive := filepath.Join(b.Dir, "a")
	if err := writeArchive(archive, files, b.Recipients); err != nil {
		t.Fatal(err)
	}
	to := filepath.Join(t.TempDir(), "new")
	if n, err := ExtractArchive(archive, to, ids, "nodes/pve1/etc"); err != nil || n != 5 {
		t.Fatal(n, err)
	}
	for _, name := range []string{"network/interfaces", "link", "hard"} {
		text, err := os.ReadFile(filepath.Join(to, "nodes/pve1/etc", name))
		if err != nil || string(text) != "auto lo\n" {
			t.Errorf("%s: %q %v", name, text, err)
		}
	}
	info, err := os.Stat(filepath.Join(to, "nodes/pve1/etc/network/interfaces"))
	if err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("%v %v", info, err)
	}
	if _, err := ExtractArchive(archive, to, ids); err == nil {
		t.Error("it writes over what is there")
	}
	whole, err := os.ReadFile(archive)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(archive, whole[:len(whole)-20], 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ShowArchive(archive, ids); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("an archive without its end: %v", err)
	}
	if _, err := ShowArchive(filepath.Join(to, "nodes/pve1/etc/hard"), ids); err == nil || !strings.Contains(err.Error(), "not an archive of") {
		t.Errorf("another file: %v", err)
	}
}

func TestBackupToAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=4k"); err != nil {
		t.Skipf("needs root: %v", err)
	}
	defer func() {
		if err := unix.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	}()
	if err := os.WriteFile(filepath.Join(dir, "other"), []byte("has the only page"), 0o600); err != nil {
		t.Fatal(err)
	}
	b, _ := newBackup(t, dir, 1)
	_, err := Create(t.Context(), operatelab.New(t, pvesim.V92).Cluster, b)
	if err == nil || !strings.Contains(err.Error(), dir+" is full") || len(namesIn(t, dir)) != 1 {
		t.Errorf("%v; %v are left", err, namesIn(t, dir))
	}
}

func TestBackupTimer(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	b, _ := newBackup(t, "/var/backups/100 %", 7)
	if err := InstallTimer(t.Context(), l.Cluster, "pve2", b); err == nil || !strings.Contains(err.Error(), "quorate setup") {
		t.Errorf("without the program: %v", err)
	}
	if err := InstallTimer(t.Context(), l.Cluster, "pve9", b); err == nil || !strings.Contains(err.Error(), "the cluster has no node pve9; its nodes are pve1") {
		t.Errorf("a node that is not there: %v", err)
	}
	if err := l.Fake.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	if err := InstallTimer(t.Context(), l.Cluster, "pve3", b); err == nil || !nodes.Unreachable(err) {
		t.Errorf("a node that is off: %v", err)
	}
	program := nodes.ProgramPaths()[1]
	// The message of env has the language and the quotes of the login.
	for _, message := range []string{"env: ‘%s’: No such file or directory", "env: „%s“: Datei oder Verzeichnis nicht gefunden"} {
		l.Fake.Inject(pvesim.Rule{Command: program + " --version", Times: 1, Status: 127, Reason: fmt.Sprintf(message, program)})
		if err := InstallTimer(t.Context(), l.Cluster, "pve2", b); err == nil || !strings.Contains(err.Error(), "quorate setup") {
			t.Errorf("without the program: %v", err)
		}
	}
	l.Fake.Inject(pvesim.Rule{Command: program + " --version", Times: 1, Status: 126, Reason: "Permission denied"})
	if err := InstallTimer(t.Context(), l.Cluster, "pve2", b); err == nil || !strings.Contains(err.Error(), "Permission denied") {
		t.Errorf("a program that cannot run: %v", err)
	}
	if _, err := l.Cluster.Nodes.Shell("pve2").Run(t.Context(), nodes.WriteFile(program, "0755", []byte("quorate"))); err != nil {
		t.Fatal(err)
	}
	if err := InstallTimer(t.Context(), l.Cluster, "pve2", b); err != nil {
		t.Fatal(err)
	}
	for _, unit := range []string{"quorate-backup", "quorate-backup.timer"} {
		if _, ok := l.Fake.Runs(2, unit); !ok {
			t.Errorf("%s was not started", unit)
		}
	}
	unit, _, _ := l.Fake.FileOf(2, "/etc/systemd/system/quorate-backup.service")
	for _, want := range []string{"User=root\n", "ExecStart=" + program + " backup create ", `"--to=/var/backups/100 %%"`, `"--keep=7"`, `"--for=age1`} {
		if !strings.Contains(unit, want) {
			t.Errorf("no %q in\n%s", want, unit)
		}
	}
}
