package bundle

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/packaging"
)

// Sums is the name of the file in a bundle with the checksums of its files, in the format of sha256sum. A file that still matches its
// checksum may be replaced or removed. A file that does not match was changed by the user.
const Sums = "SHA256SUMS"

// A Report lists what WriteFiles has done with each file, as sorted paths with slashes.
type Report struct {
	New, Updated, Same []string
	Removed            []string // no longer in the bundle, and not changed by the user
	Kept               []string // no longer in the bundle, but changed by the user
}

// A ChangedError lists the files of a bundle that the user has changed.
type ChangedError struct {
	Dir   string
	Files []string
}

func (e *ChangedError) Error() string {
	return fmt.Sprintf("%s: nothing written, because these files contain changes of your own: %s "+
		"(move your changes to files of your own, or overwrite them with --force)", e.Dir, strings.Join(e.Files, ", "))
}

// WriteFiles writes files, given by their slash-separated paths, to dir, and removes those of an older bundle. If the user has changed a
// file that it would overwrite, it changes nothing and returns a *ChangedError, unless force is set.
func WriteFiles(dir string, want map[string][]byte, force bool) (Report, error) {
	before, err := readSums(filepath.Join(dir, Sums))
	if err != nil {
		return Report{}, err
	}
	report, changed, err := compare(dir, want, before)
	if err != nil {
		return Report{}, err
	}
	if len(changed) > 0 && !force {
		return Report{}, &ChangedError{Dir: dir, Files: changed}
	}

	report.Updated = append(report.Updated, changed...)
	slices.Sort(report.Updated)
	for _, name := range slices.Concat(report.New, report.Updated) {
		if err := writeBundleFile(dir, name, want[name]); err != nil {
			return Report{}, err
		}
	}
	for _, name := range report.Removed {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return Report{}, err
		}
	}

	var sums bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(want)) {
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(want[name]), name)
	}
	return report, writeBundleFile(dir, Sums, sums.Bytes())
}

// CompareFiles returns whether WriteFiles would change a file, and the files with changes of the user that it would need force for.
func CompareFiles(dir string, want map[string][]byte) (differs bool, changed []string, err error) {
	before, err := readSums(filepath.Join(dir, Sums))
	if err != nil {
		return false, nil, err
	}
	r, changed, err := compare(dir, want, before)
	return len(r.New)+len(r.Updated)+len(r.Removed)+len(changed) > 0, changed, err
}

// RemoveFiles removes a bundle with its settings. Files that the user has changed or added stay, and so do their directories.
func RemoveFiles(dir string) error {
	before, err := readSums(filepath.Join(dir, Sums))
	if err != nil {
		return err
	}
	r, _, err := compare(dir, nil, before)
	if err != nil {
		return err
	}

	for _, name := range append(r.Removed, SettingsFile, Sums) {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, name := range append(slices.Collect(maps.Keys(before)), Sums) {
		for name != "." {
			name = filepath.Dir(name)
			_ = os.Remove(filepath.Join(dir, name)) // fails for a directory with content
		}
	}
	return nil
}

// WriteExamples writes the configurations for the user to edit, and returns the names of the new ones. It does not change files that exist.
func WriteExamples(dir string) (out []string, err error) {
	files, err := glob.Read(packaging.Examples(), exampleConfigs)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			continue
		}
		out = append(out, name)
		if err := writeBundleFile(dir, name, files[name]); err != nil {
			return out, err
		}
	}
	return out, nil
}

// compare returns the necessary changes, and the files that the user has changed. before has the checksums of the last bundle.
func compare(dir string, want map[string][]byte, before map[string]string) (r Report, changed []string, err error) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(want)), maps.Keys(before))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		have, err := os.ReadFile(filepath.Join(dir, name))
		text, wanted := want[name]
		isUnedited := before[name] == fmt.Sprintf("%x", sha256.Sum256(have))

		switch {
		case errors.Is(err, fs.ErrNotExist):
			if wanted {
				r.New = append(r.New, name)
			}
		case err != nil:
			return r, nil, err
		case wanted && bytes.Equal(have, text):
			r.Same = append(r.Same, name)
		case wanted && isUnedited:
			r.Updated = append(r.Updated, name)
		case wanted:
			changed = append(changed, name)
		case isUnedited:
			r.Removed = append(r.Removed, name)
		default:
			r.Kept = append(r.Kept, name)
		}
	}
	return r, changed, nil
}

// readSums reads the checksums of the last bundle. There are none before the first one.
func readSums(file string) (map[string]string, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	sums := map[string]string{}
	for i, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") {
		hash, name, ok := strings.Cut(line, "  ")
		// A listed file may be removed later, so refuse a path that leads out of the bundle's directory.
		if !ok || len(hash) != 2*sha256.Size || !fs.ValidPath(name) || name == "." {
			return nil, fmt.Errorf("%s:%d: not a checksum of the bundle: remove the file if `quorate bundle write` did not write it", file, i+1)
		}
		sums[name] = hash
	}
	return sums, nil
}

func writeBundleFile(dir, name string, text []byte) error {
	file := filepath.Join(dir, name)
	if err := makeReadableDir(filepath.Dir(file)); err != nil {
		return err
	}
	return atomicfile.Write(file, text, 0o644)
}

// makeReadableDir creates missing directories with the mode 0755, whatever the umask is. Prometheus and Alertmanager silently skip a
// directory that they cannot read.
func makeReadableDir(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeReadableDir(parent); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	return os.Chmod(dir, 0o755)
}
