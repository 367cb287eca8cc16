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

	isSelected := func(entry string) bool {
		return len(names) == 0 || slices.ContainsFunc(names, func(want string) bool {
			return entry == want || strings.HasPrefix(entry, strings.TrimSuffix(want, "/")+"/")
		})
	}
	links := map[string][]string{} // the selected hard links to each entry that is not selected
	err = openArchive(name, identities, func(h *tar.Header, r io.Reader) error {
		if !isSelected(h.Name) || h.Typeflag == tar.TypeDir {
			return nil
		}
		n++
		if h.Typeflag == tar.TypeLink && !isSelected(h.Linkname) {
			links[h.Linkname] = append(links[h.Linkname], h.Name)
			return nil
		}
		return extract(root, h, r)
	})
	if err == nil && len(links) > 0 {
		err = extractLinks(root, name, identities, links)
	}

	if err == nil && n == 0 {
		err = fmt.Errorf("%s does not contain these files; list its files with `quorate backup show`", name)
	}
	return n, err
}

// extractLinks writes hard links without their targets. links has the names of the links by their target. The content is stored only with
// the target, which precedes its links, so the archive is read a second time.
func extractLinks(root *os.Root, archive string, identities []age.Identity, links map[string][]string) error {
	err := openArchive(archive, identities, func(h *tar.Header, r io.Reader) error {
		names := links[h.Name]
		delete(links, h.Name)
		entry := *h
		for _, name := range names {
			entry.Name = name
			if err := extract(root, &entry, r); err != nil {
				return err
			}
			entry = tar.Header{Typeflag: tar.TypeLink, Linkname: name} // the first name gets the content, and the others link to it
		}
		return nil
	})
	if err == nil && len(links) > 0 {
		return fmt.Errorf("%s lacks the target of a hard link; use another copy of it, or an older archive", archive)
	}
	return err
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
