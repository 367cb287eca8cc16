package packaging

import (
	"io/fs"
	"path"

	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/examples/nut"
)

// examplesDir is where the Debian package installs the examples.
const examplesDir = "usr/share/doc/quorate/examples"

// exampleFiles returns the examples for a UPS, and those for an exporter with only a token.
func exampleFiles() ([]debFile, error) {
	forUPS, err := filesBelow(path.Join(examplesDir, "nut"), nut.Files())
	if err != nil {
		return nil, err
	}

	forToken, err := filesBelow(examplesDir, examples.Services())
	return append(forUPS, forToken...), err
}

// filesBelow returns all files of a file system, as files of the package below dir.
func filesBelow(dir string, files fs.FS) ([]debFile, error) {
	var all []debFile
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		all = append(all, debFile{path.Join(dir, name), 0o644, text})
		return nil
	})
	return all, err
}
