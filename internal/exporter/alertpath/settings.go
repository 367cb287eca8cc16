package alertpath

import (
	"encoding/json"
	"errors"

	"github.com/quorate/quorate/internal/text/jsonfile"
)

const settingsVersion = 1

// Settings are what `quorate connect` has set up for one exporter. They have secrets. An exporter without that command has the zero value.
type Settings struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster"` // the value of the label
	PageURL string `json:"pageURL"`
	Command string `json:"command"` // writes the entries of Quorate again

	Stack Stack `json:"stack"`
}

// A Stack is the part of the Settings that all exporters of a machine share.
type Stack struct {
	Machine  string `json:"machine"`            // its host name
	FullName string `json:"fullName,omitempty"` // with its domain, for mail

	InCompose bool `json:"inCompose,omitempty"` // the units are services of examples/compose

	PrometheusUnit string `json:"prometheusUnit,omitempty"` // "" if Prometheus runs elsewhere
	DataDir        string `json:"dataDir,omitempty"`        // of Prometheus; "" if it is unknown

	AlertmanagerUnit string `json:"alertmanagerUnit,omitempty"`
	AlertmanagerURL  string `json:"alertmanagerURL,omitempty"` // with "", Prometheus is asked for it
	Password         string `json:"password,omitempty"`        // of Alertmanager
	Receiver         string `json:"receiver,omitempty"`        // of critical alerts; "" if the user's routes send them

	Addresses []string `json:"addresses,omitempty"` // lines of a notify file
	Proxy     string   `json:"proxy,omitempty"`     // the URL of the HTTP proxy with which Alertmanager reaches them
}

// Text returns the content of the file.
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
