package artifact

import (
	"bytes"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAProgramOfAnotherSystemHasAForeignNeed(t *testing.T) {
	program, err := os.ReadFile("/bin/true")
	if err != nil || !bytes.Contains(program, []byte("GLIBC_2.34")) {
		t.Skip("needs a system with glibc 2.34 or newer")
	}
	withGlibc := func(version string) []byte {
		return regexp.MustCompile(`GLIBC_2\.\d\d`).ReplaceAll(program, []byte("GLIBC_"+version))
	}

	if need := ForeignNeed(withGlibc("2.36")); need != "" {
		t.Errorf("a program of Debian 12 needs %s", need)
	}
	if need := ForeignNeed(withGlibc("2.38")); need != "glibc 2.38" {
		t.Errorf("a newer program needs %q", need)
	}
	if need := ForeignNeed(bytes.Replace(program, []byte("/ld-linux"), []byte("/ld-musl-"), 1)); !strings.Contains(need, "/ld-musl") {
		t.Errorf("a program of Alpine needs %q", need)
	}
}

func TestTheControlOfAPackageIsReadAndACutOneIsRefused(t *testing.T) {
	dpkgDeb := testkit.Program(t, "dpkg-deb", "dpkg")
	const script = `umask 022; mkdir -p p/DEBIAN; cat >p/DEBIAN/control; "$0" -Zgzip -b p p.deb >&2; cat p.deb`
	build := exec.CommandContext(t.Context(), "sh", "-ec", script, dpkgDeb)
	build.Dir = t.TempDir()
	build.Stdin = strings.NewReader("Package: quorate\nVersion: 1.2-3\nArchitecture: arm64\nDescription: x\n Version: 9\n")
	deb, err := build.Output()
	if err != nil {
		t.Fatal(err)
	}

	want := Control{Package: "quorate", Version: "1.2-3", Architecture: "arm64"}
	if got, err := ReadControl(deb); got != want || err != nil {
		t.Errorf("got %+v, %v", got, err)
	}

	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		size := random.IntN(len(deb))
		if got, err := ReadControl(deb[:size]); err == nil && got != want {
			t.Errorf("the first %d bytes give %+v", size, got)
		}
	}
}
