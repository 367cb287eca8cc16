package packaging

import (
	"io/fs"

	"github.com/quorate/quorate/examples/nut"
)

// nutFiles returns the examples for a UPS.
func nutFiles() ([]debFile, error) {
	var all []debFile
	err := fs.WalkDir(nut.Files(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(nut.Files(), name)
		if err != nil {
			return err
		}
		all = append(all, debFile{"usr/share/doc/quorate/examples/nut/" + name, 0o644, text})
		return nil
	})
	return all, err
}
