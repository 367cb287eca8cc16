package connect

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/jsonfile"
	"github.com/quorate/quorate/provision/connect/machine"
)

const (
	instancesDir  = "/etc/quorate"
	firstInstance = "pve"
)

// The files of an instance, besides those of its page.
const (
	flagsName  = "flags"
	tokenName  = "token"
	caName     = "ca.pem"
	alertsName = "alerts.yaml"

	pbsTokensName = "pbs-tokens"
)

// An instance is an exporter for one cluster: the unit quorate@NAME, and its files as they were at the start of the run.
type instance struct {
	name   string
	record *record // nil if this command has never changed the instance
	flags  flagsFile
	token  string // ID=SECRET, or "" if it has none
	ca     []byte // nil if it trusts the CAs of the system

	mistake error // in its flags, of which only those before the mistake are known
}

func (i instance) dir() string             { return instancesDir + "/" + i.name }
func (i instance) file(name string) string { return i.dir() + "/" + name }
func (i instance) unit() string            { return "quorate@" + i.name }
func (i instance) dropIn() string {
	return "/etc/systemd/system/" + i.unit() + ".service.d/connect.conf"
}
func (i instance) recordFile() string { return machine.StateDir + "/instance-" + i.name + ".json" }

// credentialsDropIn must sort after zzz-lxc-service.conf, with which the images of linuxcontainers.org empty LoadCredential= for all services.
func (i instance) credentialsDropIn() string { return path.Dir(i.dropIn()) + "/zzzz-connect.conf" }

// proofMark is set from before the first change of a run until its test message is sent.
func (i instance) proofMark() string { return "proof-" + i.name }

const recordVersion = 1

// A record is what the command remembers about an instance.
type record struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster"` // the value of the label
	Node    string `json:"node"`    // as the user has named it
	Port    int    `json:"port"`
	// TokenName is the name of the token that the command has created, or is about to create.
	TokenName   string `json:"tokenName,omitempty"`
	PageAddress string `json:"pageAddress,omitempty"`

	Before before `json:"before"`
}

// before is the state of an instance before the first run.
type before struct {
	Files   map[string]savedFile `json:"files,omitempty"`   // by name
	DirMode fs.FileMode          `json:"dirMode,omitempty"` // 0 if there was no directory
	Enabled bool                 `json:"enabled,omitempty"`
	Active  bool                 `json:"active,omitempty"`
	Missing []string             `json:"missing,omitempty"` // the files that all instances share, and that did not exist
}

type savedFile struct {
	Data []byte      `json:"data"`
	Mode fs.FileMode `json:"mode"`
}

func (r record) text() []byte {
	text, _ := json.MarshalIndent(r, "", "  ") // these types cannot fail to encode
	return append(text, '\n')
}

// readInstances returns the instances that have a record or a token. The files that `make install` of 0.14.0 left have neither.
func (r *Run) readInstances() ([]instance, error) {
	var names []string
	for _, dir := range []string{instancesDir, machine.StateDir} {
		entries, err := os.ReadDir(r.Machine.Path(dir))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, e := range entries {
			name, isRecord := strings.CutPrefix(e.Name(), "instance-")
			if dir == machine.StateDir && isRecord {
				names = append(names, strings.TrimSuffix(name, ".json"))
			} else if dir == instancesDir && e.IsDir() && validName.MatchString(e.Name()) {
				names = append(names, e.Name())
			}
		}
	}
	slices.Sort(names)

	var all []instance
	for _, name := range slices.Compact(names) {
		i, err := r.readInstance(name)
		if err != nil {
			return nil, err
		}
		if i.record == nil && i.token == "" && i.mistake == nil {
			r.Machine.Log.Debug("the directory is no instance, because it has no token", "dir", i.dir())
			continue
		}
		all = append(all, i)
	}
	return all, nil
}

func (r *Run) readInstance(name string) (instance, error) {
	i := instance{name: name}
	stored, err := r.Machine.Read(i.recordFile())
	if err != nil {
		return i, err
	}
	if stored != nil {
		i.record = &record{}
		if err := jsonfile.Unmarshal(stored, i.record, "version"); err != nil || i.record.Version != recordVersion {
			return i, fmt.Errorf("%s is damaged, or is from a newer version of Quorate: use that version, or restore the file", i.recordFile())
		}
	}

	flags, err := r.Machine.Read(i.file(flagsName))
	if err != nil {
		return i, err
	}
	i.flags, i.mistake = r.readFlags(i, flags)
	if i.ca, err = r.readFileOfFlag(i, flagCA); err != nil {
		return i, err
	}

	token, err := r.readFileOfFlag(i, flagToken)
	if text, invalid := pve.ParseTokenFile(tokenName, token); invalid == nil && !strings.HasSuffix(text, "=SECRET") {
		i.token = text
		r.hideToken(text)
	}
	return i, err
}

// readFileOfFlag returns the content of the file that a flag of an instance names, or nil.
func (r *Run) readFileOfFlag(i instance, flag string) ([]byte, error) {
	file := i.flags.value(flag)
	if file == "" {
		return nil, nil
	}
	return r.Machine.Read(i.resolve(file))
}

// resolve returns the path of a file that the flags of the instance name.
func (i instance) resolve(name string) string {
	if path.IsAbs(name) {
		return name
	}
	return i.file(name)
}

// readBefore returns the present state of an instance that has no record yet.
func (r *Run) readBefore(i instance, unit machine.UnitState, others []instance) (before, error) {
	b := before{Files: map[string]savedFile{}, Enabled: unit.Enabled, Active: unit.Active}
	if info, err := os.Stat(r.Machine.Path(i.dir())); err == nil {
		b.DirMode = info.Mode().Perm()
	}

	for _, name := range ownFiles() {
		info, err := os.Stat(r.Machine.Path(i.file(name)))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return b, err
		}
		data, err := r.Machine.Read(i.file(name))
		if err != nil {
			return b, err
		}
		b.Files[name] = savedFile{Data: data, Mode: info.Mode().Perm()}
	}

	for _, shared := range []string{programFile, unitFile} {
		wasMissing := func(other instance) bool {
			return other.record != nil && slices.Contains(other.record.Before.Missing, shared)
		}
		if !r.Machine.Exists(shared) || slices.ContainsFunc(others, wasMissing) {
			b.Missing = append(b.Missing, shared)
		}
	}
	return b, nil
}

// named returns the instance that a command without a node means.
func (r *Run) named(all []instance) (*instance, error) {
	switch k := indexOfName(all, r.Name); {
	case k >= 0:
		return &all[k], nil
	case len(all) == 0:
		return nil, usage("no cluster is connected yet: name one of its nodes, as in `quorate connect pve1`")
	case len(all) == 1 && r.Name == "":
		return &all[0], nil
	}

	var names []string
	for k, i := range all {
		if indexOfName(all, i.title()) == k {
			names = append(names, i.title())
		} else {
			names = append(names, i.name)
		}
	}
	return nil, usage("name a node, or a cluster of this machine with --name: " + human.Either(names))
}

// indexOfName returns the position of the instance that --name means, or -1. A cluster that was taken over can have the name of another
// instance. That instance then counts, because it has no other name that is certain to be its own.
func indexOfName(all []instance, name string) int {
	if k := slices.IndexFunc(all, func(i instance) bool { return i.name == name }); k >= 0 {
		return k
	}
	return slices.IndexFunc(all, func(i instance) bool { return i.title() == name })
}

// title returns the name by which people know an instance: that of its cluster in the messages.
func (i instance) title() string {
	if i.record != nil {
		return i.record.Cluster
	}
	return i.name
}

// isCalled reports whether --name can mean the instance.
func (i instance) isCalled(name string) bool { return name == i.name || name == i.title() }

// withRecord returns the instances that this command has changed.
func withRecord(all []instance) []instance {
	return slices.DeleteFunc(slices.Clone(all), func(i instance) bool { return i.record == nil })
}

// without returns all instances but the one with this name.
func without(all []instance, name string) []instance {
	return slices.DeleteFunc(slices.Clone(all), func(i instance) bool { return i.name == name })
}
