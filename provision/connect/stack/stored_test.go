package stack

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/provision/connect/machine"
)

// Users who have set up the monitoring by hand have a copy of it, which an upgrade must not take for an edited one.
func TestTheCoreOfTheLastReleaseIsKnown(t *testing.T) {
	core := []byte(stored.Machine(t, stored.LastCommit+"/connect.tar.gz")["/etc/prometheus/core.yaml"].Text)
	if !isReleasedCore(core) {
		t.Errorf("add %q to isReleasedCore, for %s", checksum(core), stored.LastVersion)
	}
}

func TestTheStoredRecordsOpenWhole(t *testing.T) {
	for _, archive := range []string{"b245259e/connect.tar.gz", "8f85599b/connect.tar.gz"} {
		files := stored.Machine(t, archive)
		m := &machine.Machine{Root: t.TempDir()}
		for _, path := range []string{setupFile, journalFile} {
			if err := m.Write(machine.File{Path: path, Data: []byte(files[path].Text), Mode: 0o600}); err != nil {
				t.Fatal(err)
			}
		}

		var s setup
		var j journal
		if err := errors.Join(readStored(m, setupFile, &s, &s.Version), readStored(m, journalFile, &j, &j.Version)); err != nil {
			t.Fatal(err)
		}
		stored.WantWhole(t, []byte(files[setupFile].Text), s)
		stored.WantWhole(t, []byte(files[journalFile].Text), j)
	}
}
