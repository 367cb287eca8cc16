package backup

import (
	"archive/tar"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestHardLinksAreExtractedWithoutTheirTarget(t *testing.T) {
	files := []archiveEntry{textFile("etc/target", time.Unix(1e9, 0), "text")}
	for _, name := range []string{"etc/links/a", "etc/links/b"} {
		files = append(files, archiveEntry{Header: tar.Header{Typeflag: tar.TypeLink, Name: name, Linkname: "etc/target"}})
	}
	b, ids := newBackup(t, t.TempDir(), 1)
	archive := filepath.Join(b.Dir, "a")
	if err := writeArchive(archive, files, b.Recipients); err != nil {
		t.Fatal(err)
	}

	to := t.TempDir()
	if n, err := ExtractArchive(archive, to, ids, "etc/links"); err != nil || n != 2 {
		t.Fatal(n, err)
	}
	for _, name := range []string{"a", "b"} {
		if text, err := os.ReadFile(filepath.Join(to, "etc/links", name)); err != nil || string(text) != "text" {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
	if _, err := os.Lstat(filepath.Join(to, "etc/target")); err == nil {
		t.Error("the target was extracted too")
	}
}
