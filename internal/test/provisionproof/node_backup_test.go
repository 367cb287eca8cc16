package provisionproof

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/command/backup"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

// savedByRemoval removes the dead pve3, and returns the files of the copy that the command has made, by name.
func savedByRemoval(t *testing.T, w *World) map[string]string {
	t.Helper()
	powerOff(t, w, 3)
	before := len(w.Writes())
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "is in pve1:/var/backups/quorate/before-removing-pve3-")

	files := map[string]string{}
	for _, name := range regexp.MustCompile(`/var/backups/quorate/[^/]+/[\w.-]+`).FindAllString(strings.Join(w.Writes()[before:], "\n"), -1) {
		files[path.Base(name)], _, _ = w.Fake.FileOf(1, name)
	}
	return files
}

func namesInArchive(t *testing.T, archive io.Reader) (names []string) {
	t.Helper()
	unzipped, err := gzip.NewReader(archive)
	must(t, err)
	for files := tar.NewReader(unzipped); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return names
		}
		must(t, err)
		names = append(names, header.Name)
	}
}

func TestTheCopyBeforeARemovalHasNoKeysOrPasswords(t *testing.T) {
	w := smallCluster(t, 4, oneOSD)
	secrets := []string{
		"priv/storage/pbs.enc", "nodes/pve3/pveproxy-ssl.key", "ceph/ceph.client.crash.keyring",
		"sdn/ipams.cfg", "sdn/dns.cfg", "domains.cfg", "status.cfg", "file-of-a-later-release.cfg",
	}
	for _, file := range secrets {
		w.Fake.SetFile(1, "/etc/pve/"+file, "secret")
	}
	files := savedByRemoval(t, w)

	names := namesInArchive(t, strings.NewReader(files["etc-pve.tar.gz"]))
	for _, file := range []string{"storage.cfg", "corosync.conf", "ceph.conf"} {
		if !slices.Contains(names, "etc/pve/"+file) {
			t.Errorf("the archive lacks %s: %q", file, names)
		}
	}
	for _, name := range names {
		if slices.Contains(secrets, strings.TrimPrefix(name, "etc/pve/")) || regexp.MustCompile(`priv/|\.key`).MatchString(name) {
			t.Errorf("the archive has %s", name)
		}
	}
	_, hasKeys := files["keyring"]
	if _, hasOptions := files["config.json"]; hasKeys || hasOptions || files["osd-tree"] == "" {
		t.Error("the copy has the keys or the options of Ceph, or lacks its maps")
	}
}

func TestTheCopyBeforeARemovalIsEncryptedForTheDailyBackup(t *testing.T) {
	w := busyCluster(t, versions[1], 4, 4, "")
	w.Fake.SetFile(1, "/etc/pve/priv/storage/pbs.enc", "secret")
	key, err := age.GenerateX25519Identity()
	must(t, err)
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		c := operation.NewCluster(s.Spec.Metadata.Name, s.Spec.NodeNames(), s.Nodes, s.Clock)
		c.OnEvent = func(ui.Event) {}
		return operation.ExitOK, backup.InstallTimer(ctx, c, "pve2", backup.Backup{Dir: "/mnt/backups", Recipients: []age.Recipient{key.Recipient()}})
	}, operation.ExitOK)
	files := savedByRemoval(t, w)

	for name, text := range files {
		if _, err := age.Decrypt(strings.NewReader(text), key); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	archive, err := age.Decrypt(strings.NewReader(files["etc-pve.tar.gz.age"]), key)
	must(t, err)
	if names := namesInArchive(t, archive); !slices.Contains(names, "etc/pve/priv/storage/pbs.enc") || files["keyring.age"] == "" {
		t.Errorf("the copy lacks keys: %q", names)
	}
}
