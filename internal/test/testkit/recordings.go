// Package testkit is what the tests of several packages share: recordings of real daemons, polling, the build of the programs,
// a check for leaked goroutines, and a reader of PromQL. Most of its own tests are about the layout of the project.
package testkit

import (
	"archive/tar"
	"embed"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// archives has one file for each folder of recordings: what Ceph, corosync, QEMU and Proxmox VE said, healthy and
// broken. `make recordings FROM=DIR` packs them anew.
//
//go:embed recordings
var archives embed.FS

const ending = ".tar.zst"

// Recordings unpacks the recordings below name, such as "ceph", "ceph/healthy" or "proxmox/files", and
// returns their folder, which goes with the test. A name without recordings fails the test.
func Recordings(t testing.TB, name string) string {
	t.Helper()
	to := t.TempDir()
	err := fs.WalkDir(archives, "recordings", func(p string, d fs.DirEntry, err error) error {
		from, isArchive := strings.CutSuffix(strings.TrimPrefix(p, "recordings/"), ending)
		if err != nil || !isArchive || !within(name, from) && !within(from, name) {
			return err
		}
		f, err := archives.Open(p)
		if err != nil {
			return err
		}
		return errors.Join(unpack(f, path.Dir(from), name, to), f.Close())
	})
	if err != nil {
		t.Fatalf("unpack the recordings of %s: %v", name, err)
	}
	dir := filepath.Join(to, filepath.FromSlash(name))
	if _, err := os.Stat(dir); err != nil {
		t.Fatalf("no recordings of %s below internal/test/testkit/recordings", name)
	}
	return dir
}

// Recorded runs do as a subtest for each folder of recordings: those that are given, and, if the environment has
// QUORATE_RECORDINGS=DIR, the folder kind of DIR. DIR must have at least one of the folders of kinds.
func Recorded(t *testing.T, kind string, folders []string, do func(t *testing.T, dir string)) {
	t.Helper()
	for _, dir := range folders {
		t.Run(filepath.Base(dir), func(t *testing.T) { do(t, dir) })
	}
	root, set := os.LookupEnv("QUORATE_RECORDINGS")
	if !set {
		return
	}
	if !filepath.IsAbs(root) { // from the folder with go.mod: go test runs each test in that of its package
		base, err := os.Getwd()
		for ; err == nil && base != "/"; base = filepath.Dir(base) {
			if _, none := os.Stat(filepath.Join(base, "go.mod")); none == nil {
				break
			}
		}
		root = filepath.Join(base, root)
	}
	if !slices.ContainsFunc(kinds, func(k string) bool { return isDir(filepath.Join(root, k)) }) {
		t.Fatalf("QUORATE_RECORDINGS=%s has none of the folders %s", root, strings.Join(kinds, ", "))
	}
	runAgain(t)
	if dir := filepath.Join(root, kind); isDir(dir) {
		t.Run("QUORATE_RECORDINGS", func(t *testing.T) { do(t, dir) })
	}
}

// Find returns the files below dir that match a pattern, sorted. It follows symbolic links, and fails without a file.
func Find(t testing.TB, dir string, patterns ...string) (names []string) {
	t.Helper()
	for _, pattern := range patterns {
		found, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, found...)
	}
	if len(names) == 0 {
		t.Fatalf("%s has no recording: no file matches %s", dir, strings.Join(patterns, " or "))
	}
	slices.Sort(names)
	return names
}

var kinds = []string{"ceph", "ha-scenarios", "qemu", "pve-exporter", "requests"}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// runAgain keeps `go test` from taking the result of this run for the next one. Its cache ignores changes of files outside
// the module, but not of a working directory, and each `go test` changes the folder of temporary files.
func runAgain(t *testing.T) {
	t.Helper()
	here, err := os.Getwd()
	if err == nil {
		err = errors.Join(os.Chdir(os.TempDir()), os.Chdir(here))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func within(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// unpack writes those files of an archive, whose names begin at root, that are below name.
func unpack(archive io.Reader, root, name, to string) error {
	z, err := zstd.NewReader(archive, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer z.Close()
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		p := path.Join(root, h.Name)
		if h.Typeflag != tar.TypeReg || !within(p, name) {
			continue
		}
		file := filepath.Join(to, filepath.FromSlash(p))
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		text, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, text, 0o644); err != nil {
			return err
		}
	}
}
