package backup

import (
	"archive/tar"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// An ArchiveFile is a file in an ArchiveReport.
type ArchiveFile struct {
	Name  string    `json:"name"`
	Bytes int64     `json:"bytes"`
	Time  time.Time `json:"time"`
	sum   string    // what is compared between archives: the hash of the content, link target, mode and owner
}

// An ArchiveReport lists the files of an archive, or the differences to a newer one.
type ArchiveReport struct {
	Archive string        `json:"archive"`
	Files   []ArchiveFile `json:"files,omitempty"`
	Other   string        `json:"other,omitempty"` // the newer archive
	Added   []string      `json:"added,omitempty"`
	Removed []string      `json:"removed,omitempty"`
	Changed []string      `json:"changed,omitempty"`
}

// maxListed is the largest number of files that are listed, which limits the memory used. A node has about 3,000 files in /etc.
const maxListed = 200_000

var errTooManyFiles = fmt.Errorf("the archive has more than %d files, so it cannot be listed; use `quorate backup extract`", maxListed)

// listArchive returns the files of an archive by name. It reads the whole archive, so it also detects damage.
func listArchive(name string, identities []age.Identity) (map[string]ArchiveFile, error) {
	files := map[string]ArchiveFile{}
	err := openArchive(name, identities, func(h *tar.Header, r io.Reader) error {
		if len(files) >= maxListed {
			return errTooManyFiles
		}
		sum := sha256.New()
		if _, err := io.Copy(sum, r); err != nil {
			return err
		}
		if h.Typeflag != tar.TypeDir {
			files[h.Name] = ArchiveFile{
				Name:  h.Name,
				Bytes: h.Size,
				Time:  h.ModTime,
				sum:   fmt.Sprintf("%x %s %o %d:%d", sum.Sum(nil), h.Linkname, h.Mode, h.Uid, h.Gid),
			}
		}
		return nil
	})
	return files, err
}

// ShowArchive lists the files of an archive.
func ShowArchive(name string, identities []age.Identity) (*ArchiveReport, error) {
	files, err := listArchive(name, identities)
	if err != nil {
		return nil, err
	}
	r := &ArchiveReport{Archive: name}
	for _, n := range slices.Sorted(maps.Keys(files)) {
		r.Files = append(r.Files, files[n])
	}
	return r, nil
}

// volatile matches the files that a comparison ignores, because they change by themselves: keys that Proxmox VE renews each day, caches,
// counters, and the time of the last backup.
var volatile = regexp.MustCompile(`^(` +
	`etc/pve/(authkey\.pub.*|priv/authkey\.key|priv/quorate-backup|replication\.cfg\.state)|` +
	`nodes/[^/]+/(addresses\.json|etc/(adjtime|ld\.so\.cache|lvm/(archive|backup)/.*|mtab))|` +
	`ceph/osd-dump\.json|manifest\.json)$`)

// CompareArchives lists the files that differ between two archives. It does not show their contents, which can be secret.
func CompareArchives(older, newer string, identities []age.Identity) (*ArchiveReport, error) {
	before, err := listArchive(older, identities)
	if err != nil {
		return nil, err
	}
	after, err := listArchive(newer, identities)
	if err != nil {
		return nil, err
	}

	r := &ArchiveReport{Archive: older, Other: newer}
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, n := range slices.Sorted(maps.Keys(all)) {
		switch {
		case volatile.MatchString(n) || before[n].sum == after[n].sum:
		case before[n].sum == "":
			r.Added = append(r.Added, n)
		case after[n].sum == "":
			r.Removed = append(r.Removed, n)
		default:
			r.Changed = append(r.Changed, n)
		}
	}
	return r, nil
}

// OK is always true: the content of an archive does not change the exit code.
func (r *ArchiveReport) OK() bool { return true }

// Text returns the report for people.
func (r *ArchiveReport) Text() string {
	var b strings.Builder
	if r.Other == "" {
		for _, f := range r.Files {
			fmt.Fprintf(&b, "%9d  %s  %s\n", f.Bytes, f.Time.UTC().Format(time.DateTime), plaintext.Line(f.Name))
		}
		fmt.Fprintf(&b, "%s: %s, archive not damaged\n", r.Archive, human.Count(len(r.Files), "file"))
		return b.String()
	}
	list := func(mark string, names []string) {
		for _, n := range names {
			fmt.Fprintf(&b, "%s %s\n", mark, plaintext.Line(n))
		}
	}
	list("-", r.Removed)
	list("+", r.Added)
	list("~", r.Changed)
	fmt.Fprintf(&b, "%d removed (-), %d added (+), %d changed (~) from %s to %s\n", len(r.Removed),
		len(r.Added), len(r.Changed), filepath.Base(r.Archive), filepath.Base(r.Other))
	return b.String()
}
