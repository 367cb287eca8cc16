package operate

import (
	"context"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/command/backup"
)

// A Backup describes a backup of the cluster's configuration: where the archives are saved, and who can decrypt them.
type Backup = backup.Backup

// A BackupReport is the result of a Backup.
type BackupReport = backup.BackupReport

// An ArchiveReport lists the files of an archive, or the differences to a newer one.
type ArchiveReport = backup.ArchiveReport

// An ArchiveFile is a file in an ArchiveReport.
type ArchiveFile = backup.ArchiveFile

// BackupDir is the default directory for archives.
const BackupDir = backup.DefaultDir

// ParseBackup checks the arguments of a backup. keep is the number of archives to keep. recipients are public keys of the encryption tool
// age, which begin with "age1".
func ParseBackup(dir string, keep int, recipients []string) (Backup, error) {
	return backup.Parse(dir, keep, recipients)
}

// Backup saves the configuration of the cluster in one encrypted archive: /etc/pve, the files of each node, and the
// configuration of Ceph. It works without quorum. If a part cannot be read, the archive is incomplete, and no older archive is
// removed.
func (c *Cluster) Backup(ctx context.Context, b Backup) (*BackupReport, error) {
	return backup.Create(ctx, c.core(), b)
}

// BackupDaily installs a timer on a node that creates an archive in b.Dir every day, and creates the first archive.
func (c *Cluster) BackupDaily(ctx context.Context, node string, b Backup) error {
	return backup.InstallTimer(ctx, c.core(), node, b)
}

// NewBackupKey writes a new key to a new file, and returns its public key.
func NewBackupKey(path string) (public string, err error) { return backup.NewKey(path) }

// ReadBackupKey reads a key file.
func ReadBackupKey(path string) ([]age.Identity, error) { return backup.ReadKey(path) }

// ShowArchive lists the files of an archive.
func ShowArchive(name string, identities []age.Identity) (*ArchiveReport, error) {
	return backup.ShowArchive(name, identities)
}

// CompareArchives lists the files that differ between two archives. It does not show their contents, because they contain secrets.
func CompareArchives(older, newer string, identities []age.Identity) (*ArchiveReport, error) {
	return backup.CompareArchives(older, newer, identities)
}

// ExtractArchive writes files of an archive to a new or empty directory, and returns their number. names selects files or directories of
// the archive; without names, all are written. The files get their modes but not their owners, because a person copies them to their place
// later.
func ExtractArchive(name, dir string, identities []age.Identity, names ...string) (n int, err error) {
	return backup.ExtractArchive(name, dir, identities, names...)
}
