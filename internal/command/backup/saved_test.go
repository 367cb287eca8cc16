package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAKeyIsReadHoweverItWasSaved(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "key")
	for name, data := range testkit.Saved(fmt.Sprintf("# public key: %s\n%s \n", key.Recipient(), key)) {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadKey(path); err != nil || fmt.Sprint(got[0]) != key.String() {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAFileNameIsOneLineOfTheList(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "archive")
	if err := writeArchive(path, []archiveEntry{textFile("etc/a\x1b[2J\nb", time.Now(), "")}, []age.Recipient{key.Recipient()}); err != nil {
		t.Fatal(err)
	}
	r, err := ShowArchive(path, []age.Identity{key})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(r.Text(), `  etc/a\x1b[2J b`+"\n") {
		t.Errorf("%q", r.Text())
	}
}
