package secure

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/textfile"
)

// PageDir is the folder of a state directory in which an exporter keeps the files of its page.
const PageDir = "login"

// KeepPage completes the page in a directory that only this user can read, and returns it. The password is written first, so that no
// interrupted run leaves a login that nobody knows.
func KeepPage(dir, cluster string, n Node, now time.Time) (Page, error) {
	p, err := ReadPage(dir, readIfExists)
	if err != nil {
		return p, err
	}
	hasPassword := p.Password != ""
	if p, err = p.Completed(cluster, n, now); err != nil {
		return p, err
	}

	files := []File{
		{Path: PagePassword, Data: []byte(p.Password + "\n")},
		{Path: PageSecrets, Data: p.Secrets},
		{Path: PageCA, Data: p.CA},
		{Path: PageKeyPair, Data: p.KeyPair},
		{Path: PageWebConfig, Data: webConfigOf("serve", PageKeyPair, hashOfUser(string(p.WebConfig)))},
	}
	if hasPassword { // it stays as the user has saved it
		files = files[1:]
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return p, err
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Path)
		if old, _ := readIfExists(path); bytes.Equal(old, f.Data) { // a full disk must not prevent a start
			continue
		}
		if err := atomicfile.Write(path, f.Data, 0o600); err != nil {
			return p, err
		}
	}
	return p, nil
}

func readIfExists(path string) ([]byte, error) {
	data, err := textfile.Read(path, textfile.MaxConfig)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}
