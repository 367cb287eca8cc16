package pve

import (
	"encoding/json"
	"io/fs"
)

// GuestFiles is ReadGuestFiles for each scrape. It reads the configurations only if one has changed, because each file costs
// several requests to pmxcfs. It is not safe for concurrent use.
type GuestFiles struct {
	version guestsVersion
	guests  map[GuestID]bool
}

// A guestsVersion is a part of the file .version. pmxcfs counts the changes of all guests' configurations since its start.
type guestsVersion struct {
	Started Int `json:"starttime"`
	Changes Int `json:"vmlist"`
}

// Read returns the result of ReadGuestFiles. The caller must not change it.
func (f *GuestFiles) Read(etcPVE fs.FS) (map[GuestID]bool, error) {
	version := readGuestsVersion(etcPVE) // first, so that a change during the read causes another one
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

// readGuestsVersion returns unknown numbers if the file cannot be read.
func readGuestsVersion(etcPVE fs.FS) (v guestsVersion) {
	text, err := ReadFile(etcPVE, ".version")
	if err != nil || json.Unmarshal(text, &v) != nil {
		return guestsVersion{}
	}
	return v
}
