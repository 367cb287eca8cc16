package backup

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"filippo.io/age"
)

// ExtractArchive writes files of an archive to a new or empty directory, and returns their number. names selects files or directories of
// the archive; without names, all are extracted. Modes are restored but owners are not, because the user copies the files into place later.
func ExtractArchive(name, dir string, identities []age.Identity, names ...string) (n int, err error) {
	if entries, rerr := os.ReadDir(dir); rerr == nil && len(entries) > 0 {
		return 0, fmt.Errorf("%s is not empty; use an empty directory or a new one", dir)
	} else if rerr != nil && !errors.Is(rerr, fs.ErrNotExist) {
		return 0, rerr
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return 0, err
	}
	root, err := os.OpenRoot(dir) // with os.Root, no name or link in the archive can cause a write outside dir
	if err != nil {
		return 0, err
	}
	defer root.Close()

	err = openArchive(name, identities, func(h *tar.Header, r io.Reader) error {
		selected := len(names) == 0 || slices.ContainsFunc(names, func(want string) bool {
			return h.Name == want || strings.HasPrefix(h.Name, strings.TrimSuffix(want, "/")+"/")
		})
		if !selected || h.Typeflag == tar.TypeDir {
			return nil
		}
		n++
		return extract(root, h, r)
	})

	if err == nil && n == 0 {
		err = fmt.Errorf("%s does not contain these files; list its files with `quorate backup show`", name)
	}
	return n, err
}

// extract writes one file or link below root.
func extract(root *os.Root, h *tar.Header, r io.Reader) error {
	if err := root.MkdirAll(path.Dir(h.Name), 0o700); err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeSymlink:
		return root.Symlink(h.Linkname, h.Name)
	case tar.TypeLink:
		return root.Link(h.Linkname, h.Name)
	case tar.TypeReg:
		f, err := root.OpenFile(h.Name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fs.FileMode(h.Mode).Perm())
		if err != nil {
			return err
		}
		_, err = io.Copy(f, r)
		return errors.Join(err, f.Close())
	}
	return nil // skip devices and other special files: they are no configuration
}
