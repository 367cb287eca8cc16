package pve

import (
	"encoding/json"
	"io/fs"
)

// GuestFiles caches the result of ReadGuestFiles between scrapes. It reads the configurations again only if one has changed, because each
// file costs several requests to pmxcfs. It is not safe for concurrent use.
type GuestFiles struct {
	version guestsVersion
	guests  map[GuestID]bool
}

// A guestsVersion has two fields of the file .version: when pmxcfs started, and how often the configuration of any guest has changed since
// then.
type guestsVersion struct {
	Started Int `json:"starttime"`
	Changes Int `json:"vmlist"`
}

// Read returns the result of ReadGuestFiles. The caller must not change it.
func (f *GuestFiles) Read(etcPVE fs.FS) (map[GuestID]bool, error) {
	version := readGuestsVersion(etcPVE) // read first, so that the next call notices a change during this one
	if version.Started.Known && version.Changes.Known && version == f.version {
		return f.guests, nil
	}
	guests, err := ReadGuestFiles(etcPVE)
	if err != nil {
		return nil, err
	}
	f.version = version
	f.guests = guests
	return guests, nil
}

// readGuestsVersion reads the file .version. If that fails, the numbers of the result are not known.
func readGuestsVersion(etcPVE fs.FS) (v guestsVersion) {
	text, err := ReadFile(etcPVE, ".version")
	if err != nil || json.Unmarshal(text, &v) != nil {
		return guestsVersion{}
	}
	return v
}
