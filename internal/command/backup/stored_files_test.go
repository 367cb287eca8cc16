package backup

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestAStoredArchiveOpensWhole(t *testing.T) {
	identities, err := ReadKey(stored.Copy(t, "e515c1a/backup.key"))
	if err != nil {
		t.Fatal(err)
	}
	archive := stored.Copy(t, "e515c1a/backup.tar.gz.age")
	dir := filepath.Join(t.TempDir(), "files")
	if n, err := ExtractArchive(archive, dir, identities); err != nil || n != 52 {
		t.Fatalf("%d files, error %v", n, err)
	}

	// The same release has extracted the archive, and sha256sum has listed the files.
	for line := range strings.Lines(string(stored.Read(t, "e515c1a/backup.sha256"))) {
		want, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		text, err := os.ReadFile(filepath.Join(dir, name))
		if got := fmt.Sprintf("%x", sha256.Sum256(text)); err != nil || got != want {
			t.Errorf("%s has the checksum %s (error %v), want %s", name, got, err, want)
		}
	}

	contents, err := ShowArchive(archive, identities)
	if err != nil || len(contents.Files) != 52 {
		t.Errorf("the archive shows %+v (error %v)", contents, err)
	}
}
