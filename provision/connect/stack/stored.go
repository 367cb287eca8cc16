package stack

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/text/jsonfile"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

const (
	stateDir    = machine.StateDir + "/stack"
	setupFile   = stateDir + "/setup.json"
	journalFile = stateDir + "/journal.json"

	formatVersion = 1
)

// A setup has the choices of all runs so far. It is stored before the first change of a run, and after the last one of a removal.
type setup struct {
	Version   int       `json:"version"`
	Clusters  []cluster `json:"clusters"`
	Addresses []string  `json:"addresses,omitempty"` // the lines of a notify file

	PrometheusURL      string `json:"prometheus_url,omitempty"` // the value of --prometheus
	PrometheusConfig   string `json:"prometheus_config,omitempty"`
	AlertmanagerConfig string `json:"alertmanager_config,omitempty"`

	// The rules are either in CoreFile or in the bundle in BundleDir.
	CoreFile      string `json:"core_file,omitempty"`
	BundleDir     string `json:"bundle_dir,omitempty"`
	CreatedBundle bool   `json:"created_bundle,omitempty"`

	HadBundleBlocks bool `json:"had_bundle_blocks,omitempty"` // `quorate bundle alertmanager` had edited the user's file
	AddsGraceFlag   bool `json:"adds_grace_flag,omitempty"`

	EditsManagedFiles bool `json:"edits_managed_files,omitempty"`
	NeedsTest         bool `json:"needs_test,omitempty"` // the next run sends a test message

	UntestedTeams []string `json:"untested_teams,omitempty"` // those that get a test message too, such as tag:web
}

// A cluster is one exporter on this machine.
type cluster struct {
	Name     string `json:"name"`
	Port     int    `json:"port"`
	PageURL  string `json:"page_url"`
	CA       string `json:"ca"`
	Password string `json:"password"`

	AlertsFile string `json:"alerts_file,omitempty"`

	InBundle *bundle.Cluster `json:"in_bundle,omitempty"` // its entry in the user's bundle before the first run
}

// index returns the position of the cluster of a run, or -1.
func (s setup) index(run Settings) int {
	return slices.IndexFunc(s.Clusters, func(c cluster) bool { return c.Name == run.Cluster || c.Port == run.Port })
}

// A journal says what the runs have written. An entry is stored before the write that it describes.
type journal struct {
	Version int                  `json:"version"`
	Files   map[string]ownedFile `json:"files"`
	// BlockSums has the checksum of the blocks of each configuration that a run has written.
	BlockSums []string `json:"block_sums,omitempty"`
	// Readable describes Alertmanager's file before a run has hidden it from other users.
	Readable *readableFile `json:"readable,omitempty"`
}

// An ownedFile is a file that a run has written as a whole.
type ownedFile struct {
	Step     string   `json:"step"`
	Sums     []string `json:"sums"`               // of the last contents that runs have written
	Original []byte   `json:"original,omitempty"` // nil if the file did not exist
}

type readableFile struct {
	Mode  fs.FileMode `json:"mode"`
	Group int         `json:"group"`
	Sum   string      `json:"sum"` // of the user's part
}

func checksum(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) }

// readStored reads a file that need not exist. version points into content.
func readStored[T setup | journal](m *machine.Machine, path string, content *T, version *int) error {
	text, err := m.Read(path)
	if text == nil || err != nil {
		return err
	}

	err = jsonfile.Unmarshal(text, content, "version")
	switch {
	case *version > formatVersion:
		return fmt.Errorf("%s is from a newer version of Quorate: use that version", path)
	case err != nil:
		return fmt.Errorf("%s is damaged: %w: remove it, and connect each cluster again, with --notify", path, err)
	}
	return nil
}

func storedFile[T setup | journal](path string, content T) (machine.File, error) {
	text, err := json.MarshalIndent(content, "", "  ")
	return machine.File{Path: path, Data: append(text, '\n'), Mode: 0o600}, err
}

func (s *Stack) updateJournal(update func(*journal)) error {
	update(&s.journal)
	file, err := storedFile(journalFile, s.journal)
	if err != nil {
		return err
	}
	return s.m.Write(file)
}

func (s *Stack) planSetup(context.Context) ([]engine.Change, error) {
	file, err := storedFile(setupFile, s.want)
	if err != nil {
		return nil, err
	}
	file.Text = "store the clusters and the addresses in " + setupFile
	return s.m.PlanFiles(file)
}
