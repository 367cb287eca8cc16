package normal

import (
	"path"
	"slices"
	"strconv"
)

// RuleKeyRecord is the name of the recording rules that say which keys of an alerts file were written into the core. Their labels are
// file, key and checksum, and cluster if the file is that of one cluster.
const RuleKeyRecord = "quorate:alerts_file_key"

// A RuleKey is a key of the file that no exporter can apply: a wait, a severity, a label or a group of the user's rules. It takes effect
// when a command has written it into the rules.
type RuleKey struct {
	Line  int    // 0 for a key that only the loaded rules have
	Alert string // "" for a group
	Text  string // such as "for: 12h of StorageNearFull"
	Sum   string // a checksum of the content of a group
}

// Sentence returns the key with its line.
func (k RuleKey) Sentence() string {
	if k.Line == 0 {
		return "removed from the file: " + k.Text
	}
	return "line " + strconv.Itoa(k.Line) + ": " + k.Text
}

// LoadedRules says which keys the rules of a Prometheus have.
type LoadedRules struct {
	IsFullSet bool // its command applies the whole file, and records no keys
	Keys      []LoadedKey
}

// A LoadedKey is a rule RuleKeyRecord.
type LoadedKey struct {
	Text, Sum string
	File      string
	Cluster   string // "" if it applies to all clusters
}

// KeysNotInEffect returns the keys that the loaded rules lack, and those that they still have from an earlier version of the file.
func (s Settings) KeysNotInEffect(loaded LoadedRules) (all []RuleKey) {
	if loaded.IsFullSet {
		return nil
	}

	for _, key := range s.RuleKeys {
		applies := func(l LoadedKey) bool {
			return l.Text == key.Text && l.Sum == key.Sum && (l.File == s.Path || l.Cluster == "")
		}
		if !slices.ContainsFunc(loaded.Keys, applies) {
			all = append(all, key)
		}
	}
	for _, l := range loaded.Keys {
		if l.File == s.Path && !slices.ContainsFunc(s.RuleKeys, func(key RuleKey) bool { return key.Text == l.Text }) {
			all = append(all, RuleKey{Text: l.Text})
		}
	}
	return all
}

// RuleCommand returns the command that writes the RuleKeys into the core.
func (s Settings) RuleCommand() string {
	if isOfInstance, _ := path.Match("/etc/quorate/*/alerts.yaml", s.Path); isOfInstance { // the pattern is valid
		return "quorate connect --name " + path.Base(path.Dir(s.Path))
	}
	if path.Dir(s.Path) == ComposeDir {
		return ComposeCommand
	}
	return "quorate bundle write DIR --rules core --alerts " + s.Path
}

const (
	// ComposeDir is where the containers of examples/compose have that folder, with its alerts file.
	ComposeDir = "/examples/compose"
	// ComposeCommand writes the files of those containers again. Its first half finds a mistake while they still run.
	ComposeCommand = "docker compose run --rm --build prepare && docker compose up -d --force-recreate"
)
