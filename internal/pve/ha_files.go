package pve

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"time"
)

// HAFromFiles returns a function that reads the HA state from the files in etcPVE, which is /etc/pve. The function works without the API.
// It ignores its context, because a read of pmxcfs cannot be interrupted. Only one call of it may run at a time.
func HAFromFiles(etcPVE fs.FS, now func() time.Time) HAReadFunc {
	var files parsedHAFiles
	read := func(etcPVE fs.FS) (HA, error) { return files.read(etcPVE, now) }
	return func(context.Context) (HA, error) {
		h, err := whileMounted(etcPVE, read)
		if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
			err = fmt.Errorf("is pmxcfs running? %w", err)
		}
		return h, err
	}
}

// parsedHAFiles caches the HA files of the last read, so that a file is parsed again only if it has changed.
type parsedHAFiles struct {
	members   MembersFile
	manager   parsedFile[haManager]
	resources parsedFile[map[string]HAResource]
	lrms      map[string]parsedFile[haLRM] // by node
}

func (f *parsedHAFiles) read(etcPVE fs.FS, now func() time.Time) (HA, error) {
	members, err := f.members.Read(etcPVE)
	if err != nil {
		return HA{}, err
	}
	manager, err := f.manager.read(etcPVE, "ha/manager_status", parseHAStatus)
	if err != nil {
		return HA{}, err
	}
	resources, err := f.resources.read(etcPVE, "ha/resources.cfg", func(text []byte) (map[string]HAResource, error) {
		return parseHAResources(string(text)), nil
	})
	if err != nil {
		return HA{}, err
	}
	h := manager.snapshot(resources, f.readLRMs(etcPVE, members), now())
	h.Quorate = members.Serves()
	return h, nil
}

// readLRMs returns the status of the LRM of each node. As in the API, a node whose file cannot be read is left out, and is no error.
func (f *parsedHAFiles) readLRMs(etcPVE fs.FS, members Members) map[string]haLRM {
	nodes := members.Nodes // not from the directories below nodes/, because those of removed nodes stay
	if len(nodes) == 0 {
		nodes = []Member{{Name: members.Node}}
	}
	lrms := make(map[string]haLRM, len(nodes))
	files := make(map[string]parsedFile[haLRM], len(nodes))
	for _, n := range nodes {
		file := f.lrms[n.Name]
		if l, err := file.read(etcPVE, path.Join("nodes", n.Name, "lrm_status"), parseHAStatus); err == nil {
			lrms[n.Name] = l
			files[n.Name] = file
		}
	}
	f.lrms = files
	return lrms
}

// A parsedFile is read each time, but parsed only if its text has changed. The modification time cannot show a change, because pmxcfs
// stores only whole seconds.
type parsedFile[T any] struct {
	text  []byte
	value T
}

// read returns the parsed file. A missing or empty file gives the zero value and no error, because that is normal in a cluster that has
// never used HA.
func (f *parsedFile[T]) read(etcPVE fs.FS, name string, parse func([]byte) (T, error)) (T, error) {
	var zero T
	text, err := ReadFileIfExists(etcPVE, name)
	if err != nil || len(bytes.TrimSpace(text)) == 0 {
		return zero, err
	}
	if !bytes.Equal(text, f.text) {
		value, err := parse(text)
		if err != nil {
			return zero, fmt.Errorf("read %s: %w", name, err)
		}
		*f = parsedFile[T]{text, value}
	}
	return f.value, nil
}

// parseHAStatus parses the file manager_status or lrm_status with the rules of UnmarshalStrict, as they apply to these objects in a reply
// of the API. It calls decodeValue directly, which needs only one pass if the text has no wrong values.
func parseHAStatus[T any](text []byte) (status T, err error) {
	err = decodeValue(bytes.TrimSpace(text), reflect.ValueOf(&status).Elem(), "")
	return status, err
}

// parseHAResources returns the resources in ha/resources.cfg by their IDs, such as vm:100.
func parseHAResources(text string) map[string]HAResource {
	all := map[string]HAResource{}
	for _, section := range ParseSections(text) {
		settings := Settings{"state": string(HARequestStarted), "max_restart": "1", "max_relocate": "1"} // the defaults of Proxmox VE
		maps.Copy(settings, settingsOf[HAResource](section))

		var r HAResource
		readObject(settings, &r)
		forgetNegative(&r.MaxRestart, &r.MaxRelocate)
		all[section.Type+":"+section.ID] = r
	}
	return all
}
