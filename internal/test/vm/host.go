package vm

import (
	"context"
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
)

//go:embed image.sh
var imageScript string

//go:embed disk.sh
var diskScript string

// buildTimeout is enough to compile ZFS on a busy host.
const buildTimeout = 2 * time.Hour

// A Host starts the machines of one package, one at a time. The package has it in a variable, and calls Main from its TestMain.
type Host struct {
	build   testkit.Build
	diskDir string // empty until the root disk is complete
}

// Main runs all tests of a package, removes the root disk, and ends the process.
func (h *Host) Main(m *testing.M) {
	h.build.Programs = []string{"quorate", "quorate-lab/onenode"}
	h.build.Flags = []string{"-ldflags=-s -w"}
	h.build.Main(m)
}

// Start boots a machine that ends with the test, and waits for its exporter. qemuArgs add devices.
func (h *Host) Start(t testing.TB, qemuArgs ...string) *Machine {
	t.Helper()
	testkit.ReleaseOnly(t)
	if dir := os.Getenv("QUORATE_VM_KEEP"); dir != "" {
		return h.startKept(t, dir, qemuArgs)
	}

	m := &Machine{dir: t.TempDir()}
	qemu := m.prepare(t, h.rootDisk(t), qemuArgs)
	qemu.Stderr = os.Stderr
	check(t, qemu.Start())
	t.Cleanup(func() {
		_ = qemu.Process.Kill() // fails only if QEMU has ended
		_ = qemu.Wait()         // reports the signal
		t.Logf("QEMU used %s of CPU", (qemu.ProcessState.UserTime() + qemu.ProcessState.SystemTime()).Round(time.Second))
	})

	m.attach(t)
	m.waitForBoot(t)
	return m
}

// rootDisk returns the directory with the root disk, the kernel and the SSH key.
func (h *Host) rootDisk(t testing.TB) string {
	t.Helper()
	if h.diskDir != "" {
		return h.diskDir
	}

	dir, err := os.MkdirTemp(h.build.Dir(t), "disk")
	check(t, err)
	_, deb, err := packaging.Deb{Version: "0.0.0", Program: readFile(t, h.build.Path(t, "quorate"))}.Build()
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "quorate.deb"), deb, 0o600))
	check(t, os.Link(h.build.Path(t, "onenode"), filepath.Join(dir, "onenode")))

	runOnHost(t, dir, "unshare", "--mount", "--net", "bash", "-c", diskScript, "disk.sh", layer(t, "programs"), layer(t, "base"))
	h.diskDir = dir
	return dir
}

// layer returns the directory of a layer of the image. It builds the layer if that is not in the cache.
func layer(t testing.TB, name string) string {
	t.Helper()
	return strings.TrimSpace(runOnHost(t, "/", "bash", "-c", imageScript, "image.sh", name))
}

// LoadZFS installs and loads the modules of ZFS. They are apart from the root disk, because their first build takes long.
func (m *Machine) LoadZFS(t testing.TB) {
	t.Helper()
	archive := runOnHost(t, layer(t, "zfs"), "tar", "--create", "usr/lib/modules")
	m.runWithInput(t, "tar --extract --touch --directory=/; modprobe zfs; sync --file-system /", archive)
}

func runOnHost(t testing.TB, dir, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), buildTimeout)
	defer cancel()

	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	cmd.WaitDelay = 10 * time.Second // its children can keep the output open
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("build the machine (needs root and `.ci/deps vm`): %v\n%s", err, &stderr)
	}
	return string(out)
}

func readFile(t testing.TB, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	check(t, err)
	return content
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
