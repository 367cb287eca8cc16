package pve

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/text/glob"
)

// DefaultFilesRoot is the mount point of pmxcfs.
const DefaultFilesRoot = "/etc/pve"

// maxFileBytes limits the size of a file that is read. It is far above pmxcfs's own limit of 1 MiB for a file.
const maxFileBytes = 8 << 20

// The kinds of errors that only reads of /etc/pve have.
const (
	NotMounted Kind = "not_mounted" // pmxcfs does not run
	Access     Kind = "access"      // this user is neither root nor in the group www-data
	IO         Kind = "io"          // any other error of a read
)

// FileKinds returns all kinds of errors of FromFiles, so that the counter of each kind can be exported before its first error.
func FileKinds() []string {
	return []string{string(NotMounted), string(Access), string(IO), string(Type), string(TooLarge)}
}

// fileError returns the error of a file of /etc/pve that cannot be read or parsed.
func fileError(kind Kind, name string, err error) *Error {
	return &Error{Kind: kind, Method: "read", Path: name, Text: err.Error(), err: err}
}

// FromFiles returns a function that calls read with the cluster file system of this node, which is mounted at root. The errors of the
// function are of type *Error. It works without pveproxy and without quorum, but without quorum the files show the other nodes as they were
// when the quorum was lost. A read of pmxcfs can hang and cannot be interrupted.
func FromFiles[T any](root string, read func(fs.FS) (T, error)) func() (T, error) {
	return fromFiles(root, os.DirFS(root), read)
}

func fromFiles[T any](root string, fsys fs.FS, read func(fs.FS) (T, error)) func() (T, error) {
	return func() (T, error) {
		v, err := whileMounted(fsys, read)
		if err == nil {
			return v, nil
		}

		e, ok := errors.AsType[*Error](err)
		if !ok {
			e = fileError(IO, "", err)
		}
		if at, ok := errors.AsType[*fs.PathError](err); ok {
			e = fileError(IO, at.Path, at.Err)
		}

		_, missing := fs.Stat(fsys, ".members") // while pmxcfs does not run, its mount point is an empty directory
		switch {
		case errors.Is(err, fs.ErrPermission):
			e.Kind = Access
		case errors.Is(missing, fs.ErrNotExist), errors.Is(err, syscall.ENOTCONN):
			e = fileError(NotMounted, e.Path, fmt.Errorf("the cluster file system is not mounted: %w", e.err))
		}

		e.Path = path.Join(root, e.Path)
		return v, e
	}
}

// whileMounted calls read, and fails unless pmxcfs was mounted all the time. Without this check, a restart of pmxcfs would look to read as
// if the files did not exist. The check opens .members before the call and reads it afterwards: an open file cannot be read after its
// pmxcfs has ended, even if a new pmxcfs already runs.
func whileMounted[T any](etcPVE fs.FS, read func(fs.FS) (T, error)) (T, error) {
	var zero T
	members, err := etcPVE.Open(".members")
	if err != nil {
		return zero, err
	}
	defer members.Close()
	v, err := read(etcPVE)
	if err != nil {
		return v, err
	}
	if _, err := members.Read(make([]byte, 1)); err != nil && !errors.Is(err, io.EOF) {
		return zero, err
	}
	return v, nil
}

// ReadFile reads a file of /etc/pve. A file larger than maxFileBytes is an error.
func ReadFile(fsys fs.FS, name string) ([]byte, error) {
	r, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var text bytes.Buffer
	if info, err := r.Stat(); err == nil { // with a buffer of the right size one read is enough; each read is a request to pmxcfs
		text.Grow(int(min(max(info.Size(), 0), maxFileBytes)) + bytes.MinRead)
	}
	size, err := text.ReadFrom(io.LimitReader(r, maxFileBytes+1))
	if err == nil && size > maxFileBytes {
		return nil, fileError(TooLarge, name, fmt.Errorf("the file is larger than %d bytes", maxFileBytes))
	}
	return text.Bytes(), err
}

// ReadFileIfExists returns nil for a file that does not exist.
func ReadFileIfExists(fsys fs.FS, name string) ([]byte, error) {
	b, err := ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// BackupNote is the file below /etc/pve with the time of the last `quorate backup` of the cluster's configuration.
const BackupNote = "priv/quorate-backup"

// ReadLastBackup returns the time in BackupNote, or the zero time if the file does not exist.
func ReadLastBackup(etcPVE fs.FS) (time.Time, error) {
	text, err := ReadFileIfExists(etcPVE, BackupNote)
	if err != nil || text == nil {
		return time.Time{}, err
	}
	var seconds int64
	if _, err := fmt.Sscan(string(text), &seconds); err != nil {
		return time.Time{}, fileError(Type, BackupNote, err)
	}
	return time.Unix(seconds, 0), nil
}

// ReadGuestFiles returns the guests of this node, and for each whether it starts when the node boots.
func ReadGuestFiles(etcPVE fs.FS) (map[GuestID]bool, error) {
	members, err := ReadMembersFile(etcPVE)
	if err != nil {
		return nil, err
	}
	return readOnBoot(etcPVE, members.Node)
}

// ReadOfflineGuestFiles is ReadGuestFiles for the nodes that are offline.
func ReadOfflineGuestFiles(etcPVE fs.FS) (map[GuestID]bool, error) {
	members, err := ReadMembersFile(etcPVE)
	if err != nil {
		return nil, err
	}

	all := map[GuestID]bool{}
	for _, node := range members.Offline() {
		guests, err := readOnBoot(etcPVE, node)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, guests)
	}
	return all, nil
}

func readOnBoot(etcPVE fs.FS, node string) (map[GuestID]bool, error) {
	guests := map[GuestID]bool{}
	for kind, dir := range map[string]string{KindVM: "qemu-server", KindContainer: "lxc"} {
		names, err := glob.Files(etcPVE, path.Join("nodes", node, dir, "*.conf"))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			text, err := ReadFile(etcPVE, name)
			if errors.Is(err, fs.ErrNotExist) {
				continue // the guest has just moved to another node
			}
			if err != nil {
				return nil, err
			}
			if vmid, err := strconv.ParseInt(strings.TrimSuffix(path.Base(name), ".conf"), 10, 32); err == nil {
				current, _, _ := strings.Cut(string(text), "\n[") // without snapshots and pending changes
				guests[GuestID{kind, int(vmid)}] = startsAtBoot.MatchString(current)
			}
		}
	}
	return guests, nil
}

var startsAtBoot = regexp.MustCompile(`(?m)^onboot:\s*1\s*$`)
