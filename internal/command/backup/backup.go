package backup

import (
	"archive/tar"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// DefaultDir is the default directory for archives.
const DefaultDir = "/var/backups/quorate"

// A Backup holds the settings of a backup: where archives are stored, how many are kept, and whose keys can decrypt them.
type Backup struct {
	Dir        string
	Keep       int // how many complete archives to keep; 0 keeps all archives, even incomplete ones
	Recipients []age.Recipient
}

// Parse checks the arguments of a backup. recipients are public keys: age1… An error message never quotes a recipient, because the
// user may have given a secret key, or a part of one, by mistake.
func Parse(dir string, keep int, recipients []string) (Backup, error) {
	b := Backup{Dir: dir, Keep: keep}
	for i, text := range recipients {
		r, err := age.ParseX25519Recipient(strings.TrimSpace(text))
		switch {
		case hasSecretKey(text):
			return b, &operation.UsageError{Text: "--for got a secret key; use the public key, which begins with age1"}
		case err != nil:
			return b, &operation.UsageError{Text: fmt.Sprintf("value %d of --for is not a public key; "+
				"`quorate backup key FILE` creates a key and prints its public key, age1…", i+1)}
		}
		b.Recipients = append(b.Recipients, r)
	}
	if keep < 0 {
		return b, &operation.UsageError{Text: fmt.Sprintf("--keep %d: use 0 to keep all archives, or a positive number", keep)}
	}
	return b, nil
}

// Parts of the name of an archive, such as quorate-lab1-20261218T030000Z.tar.gz.age. An archive is a compressed tar file that is encrypted
// with age, so it can also be read without Quorate: `age -d -i KEY FILE | tar xz`.
const (
	archiveTime       = "20060102T150405Z"
	archiveIncomplete = "-incomplete"
	archiveSuffix     = ".tar.gz.age"
)

// Create saves the configuration of the cluster in one encrypted archive: /etc/pve, the files of each node, and the
// configuration of Ceph. It works without quorum. If a part cannot be read, the archive is incomplete, and no older archive is
// removed.
func Create(ctx context.Context, c *operation.Cluster, b Backup) (*BackupReport, error) {
	if err := os.MkdirAll(b.Dir, 0o755); err != nil {
		return nil, err
	}

	at := c.Clock.Now().UTC()
	parts := readParts(ctx, c)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if len(parts.files) == 0 {
		return nil, fmt.Errorf("no file could be read: %s", strings.Join(parts.missing, "; "))
	}

	r := &BackupReport{Cluster: c.Name, At: at, Missing: parts.missing, WithoutQuorum: parts.withoutQuorum}
	r.Files = 1 // manifest.json, which is added below
	for _, f := range parts.files {
		if f.Typeflag != tar.TypeDir {
			r.Files++
		}
	}
	manifest, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return nil, err
	}

	name := "quorate-" + c.Name + "-" + r.At.Format(archiveTime)
	if !r.OK() {
		name += archiveIncomplete
	}
	r.Archive = filepath.Join(b.Dir, name+archiveSuffix)

	files := append([]archiveEntry{textFile("manifest.json", r.At, string(manifest))}, parts.files...)
	err = writeArchive(r.Archive, files, b.Recipients)
	if err != nil {
		if isDiskFull(err) {
			return nil, fmt.Errorf("%s is full; free some space, or use another directory with --to (no older archive was removed)", b.Dir)
		}
		return nil, fmt.Errorf("cannot write %s: %w", r.Archive, err)
	}
	if info, err := os.Stat(r.Archive); err == nil {
		r.Bytes = info.Size()
	}

	if !r.OK() {
		return r, nil
	}
	if r.Removed, err = removeOld(b.Dir, c.Name, b.Keep); err != nil {
		return r, err
	}

	r.Noted = noteBackup(ctx, c, r.At)
	return r, nil
}

// noteBackup writes the time of a backup to /etc/pve, and reports whether that worked. It tries one node after the other, because
// only a node with quorum can write there.
func noteBackup(ctx context.Context, c *operation.Cluster, at time.Time) bool {
	for _, node := range c.Names {
		err := operation.Within(ctx, commandLimit, func(ctx context.Context) error {
			return c.Run(ctx, node, nodes.NoteBackup(at)...)
		})
		if err == nil {
			return true
		}
	}
	return false
}

// removeOld keeps the newest keep complete archives of a cluster. It removes the older ones, and all incomplete ones. If keep is 0, it
// removes nothing.
func removeOld(dir, cluster string, keep int) (removed []string, err error) {
	if keep == 0 {
		return nil, nil
	}

	entries, err := os.ReadDir(dir) // sorted by name, and so by time
	if err != nil {
		return nil, err
	}

	ours := regexp.MustCompile(`^quorate-` + regexp.QuoteMeta(cluster) + `-\d{8}T\d{6}Z(` +
		archiveIncomplete + `)?` + regexp.QuoteMeta(archiveSuffix) + `$`)
	complete := 0
	for _, e := range slices.Backward(entries) {
		m := ours.FindStringSubmatch(e.Name())
		if m == nil || !e.Type().IsRegular() {
			continue
		}
		if isComplete := m[1] == ""; isComplete {
			complete++
			if complete <= keep {
				continue
			}
		}

		if err := os.Remove(filepath.Join(dir, e.Name())); err != nil {
			return removed, err
		}
		removed = append(removed, e.Name())
	}
	return removed, nil
}

// isDiskFull reports whether a write failed for lack of space. It compares texts, because age does not wrap the original error.
func isDiskFull(err error) bool {
	text := err.Error()
	return strings.Contains(text, syscall.ENOSPC.Error()) || strings.Contains(text, syscall.EDQUOT.Error())
}
