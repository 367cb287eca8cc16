// Package sites joins the exporters that `quorate connect` has set up on one machine. Each accepts the password of the machine, and shows
// the verdicts of the others.
//
// An exporter asks the others only while its page is open. A read outlasts its request by at most readTimeout.
package sites

import (
	"encoding/json"
	"errors"

	"github.com/quorate/quorate/internal/text/jsonfile"
)

// File is the name of the file with the Settings.
const File = "sites.json"

const settingsVersion = 1

// Settings are what one exporter knows of its machine. They have secrets. The only exporter of a machine has the zero value.
type Settings struct {
	Version int `json:"version"`
	// SharedPassword opens each page of the machine. It is "" if it is the password in the exporter's web configuration.
	SharedPassword string `json:"sharedPassword,omitempty"`
	Others         []Site `json:"others,omitempty"`
}

// A Site is the exporter of another cluster.
type Site struct {
	Cluster string `json:"cluster"`
	PageURL string `json:"pageURL"`
	Port    int    `json:"port"`
	CA      string `json:"ca"`    // of its certificate, as PEM
	Login   string `json:"login"` // its password for secure.PagerUser
}

// Text returns the content of File.
func (s Settings) Text() []byte {
	s.Version = settingsVersion
	text, _ := json.MarshalIndent(s, "", "  ") // these types cannot fail to encode
	return append(text, '\n')
}

// ParseSettings reads the result of Text. Its error has no part of the text.
func ParseSettings(text []byte) (Settings, error) {
	var s Settings
	if err := jsonfile.Unmarshal(text, &s, "version"); err != nil || s.Version != settingsVersion {
		return Settings{}, errors.New("the file is damaged, or is from a newer version of Quorate: run `quorate connect`")
	}
	return s, nil
}
