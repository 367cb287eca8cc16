package democheck

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// backupEntries are those of `quorate backup`.
func backupEntries() []Entry {
	return []Entry{
		{Command: "backup key", Run: checkBackupKey},
		{Command: "backup create", Run: checkBackupCreate},
		{Command: "backup show", Run: checkBackupShow},
		{Command: "backup extract", Run: checkBackupExtract},
		{Command: "backup timer", Run: checkBackupTimer},
	}
}

// newKey returns the file of a new key, and its public key.
func newKey(t *testing.T, d *Demo) (file, public string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "backup.key")
	out := d.Quorate(t, "backup", "key", file).Want(t, 0, "--for age1").Stdout
	return file, regexp.MustCompile(`age1\w+`).FindString(out)
}

// newArchive returns the file of a new key, and an archive for it on pve1.
func newArchive(t *testing.T, d *Demo) (key, archive string) {
	t.Helper()
	key, public := newKey(t, d)
	d.Quorate(t, "backup", "create", "--for", public).Want(t, 0)
	return key, newestArchive(t, d, 1)
}

func newestArchive(t *testing.T, d *Demo, node int) string {
	t.Helper()
	out, err := d.Lab.Run(t.Context(), node, "sh", "-c", "ls -t /var/backups/quorate/*.age")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(out)[0]
}

func checkBackupKey(t *testing.T, d *Demo) {
	file, _ := newKey(t, d)
	d.Tool(t, "exec", "1", "grep", "--count", "^AGE-SECRET-KEY-", file).Want(t, 0, "1")
}

func checkBackupCreate(t *testing.T, d *Demo) {
	_, archive := newArchive(t, d)
	d.Tool(t, "exec", "1", "head", "--lines=1", archive).Want(t, 0, "age-encryption.org")
	d.Shell(t, "test -e "+archive).Want(t, 1) // it is on the node, not on this machine
	WaitPage(t, d.Pages(t).Status[1]+"/metrics?collect[]=backup", "quorate_backup_")
}

func checkBackupShow(t *testing.T, d *Demo) {
	key, archive := newArchive(t, d)
	d.Quorate(t, "backup", "show", "--key", key, archive).Want(t, 0, "corosync.conf", "103.conf")
}

func checkBackupExtract(t *testing.T, d *Demo) {
	key, archive := newArchive(t, d)
	d.Quorate(t, "backup", "extract", "--key", key, "--to", "extracted", archive).Want(t, 0)
	d.Shell(t, "find extracted -name 103.conf -exec cat {} +").Want(t, 0, "name: db1")
}

func checkBackupTimer(t *testing.T, d *Demo) {
	key, public := newKey(t, d)
	d.Quorate(t, "backup", "timer", "pve2", "--for", public).Want(t, 0)
	d.QuorateOn(t, 2, "backup", "show", "--key", key, newestArchive(t, d, 2)).Want(t, 0, "corosync.conf")
}
