package backup

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// An archiveEntry is a file of an archive.
type archiveEntry struct {
	tar.Header
	data []byte
}

// textFile returns an entry that only its owner can read.
func textFile(name string, at time.Time, text string) archiveEntry {
	header := tar.Header{Typeflag: tar.TypeReg, Name: name, Size: int64(len(text)), Mode: 0o600, ModTime: at}
	return archiveEntry{Header: header, data: []byte(text)}
}

// writeArchive writes an encrypted archive to a temporary file, reads it back, and only then renames it to path. So a file that has the
// final name is whole and can be decrypted.
func writeArchive(path string, files []archiveEntry, recipients []age.Recipient) error {
	return atomicfile.Replace(path, func(f *os.File) error { return fillArchive(f, files, recipients) })
}

func fillArchive(f *os.File, files []archiveEntry, recipients []age.Recipient) error {
	// The recipients' secret keys are not available here. So the archive is also encrypted for a temporary key, with which it is read back
	// below.
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	encrypted, err := age.Encrypt(f, append(slices.Clone(recipients), key.Recipient())...)
	if err != nil {
		return err
	}

	compressed := gzip.NewWriter(encrypted)
	out := tar.NewWriter(compressed)
	for _, file := range files {
		err := out.WriteHeader(&file.Header)
		if err == nil {
			_, err = out.Write(file.data)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	if err := errors.Join(out.Close(), compressed.Close(), encrypted.Close(), f.Sync()); err != nil {
		return err
	}

	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := readArchive(f, []age.Identity{key}, func(*tar.Header, io.Reader) error { return nil }); err != nil {
		return fmt.Errorf("the new archive cannot be read back: %w", err)
	}
	return nil
}

// readArchive calls do for each file of an archive. It fails if any byte of the archive has changed or its end is missing, because age and
// gzip verify checksums.
func readArchive(r io.Reader, identities []age.Identity, do func(*tar.Header, io.Reader) error) error {
	decrypted, err := age.Decrypt(r, identities...)
	if err != nil {
		return err
	}
	data, err := gzip.NewReader(decrypted)
	if err != nil {
		return err
	}

	files := tar.NewReader(data)
	for {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, data) // read to the end, so that gzip verifies its checksum
			return err
		}
		if err != nil {
			return err
		}

		if err := do(h, files); err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
	}
}

// openArchive calls readArchive on the named file, and turns its errors into advice for the user.
func openArchive(name string, identities []age.Identity, do func(*tar.Header, io.Reader) error) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	err = readArchive(f, identities, do)
	var otherKey *age.NoIdentityMatchError
	var file *fs.PathError // an error of the file system, as when do writes a file; no sign of a damaged archive
	switch {
	case err == nil || errors.As(err, &file):
		return err
	case errors.Is(err, errTooManyFiles):
		return fmt.Errorf("%s: %w", name, errTooManyFiles)
	case errors.As(err, &otherKey):
		return fmt.Errorf("%s was created for another key; use the key file whose public key was given with --for", name)
	case strings.Contains(err.Error(), "age header"):
		return fmt.Errorf("%s is not an archive of `quorate backup`, or it is damaged (%s)", name, plaintext.Cut(err.Error(), 200))
	}
	return fmt.Errorf("%s is damaged or incomplete; use another copy of it, or an older archive (%w)", name, err)
}

// unpack returns the entries of a gzip-compressed tar archive, with dir prepended to their names.
func unpack(data, dir string) (out []archiveEntry, err error) {
	uncompressed, err := gzip.NewReader(strings.NewReader(data))
	if err != nil {
		return nil, err
	}

	r := tar.NewReader(uncompressed)
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		content, err := io.ReadAll(r)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", h.Name, err)
		}

		h.Name = path.Join(dir, h.Name)
		h.Format = tar.FormatPAX
		switch h.Typeflag {
		case tar.TypeLink: // a hard link names another entry of the archive, so its target needs the prefix too
			h.Linkname = path.Join(dir, h.Linkname)
		case tar.TypeDir:
			h.Name += "/"
		}
		out = append(out, archiveEntry{*h, content})
	}
}
