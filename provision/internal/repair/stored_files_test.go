package repair

import (
	"context"
	"fmt"
	"path"
	"reflect"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/provision/internal/op"
)

// oneFile is a cluster whose nodes have one file.
type oneFile struct {
	nodes.Set
	path, text string
}

func (f oneFile) Shell(string) nodes.Shell { return f }

func (f oneFile) Run(_ context.Context, c nodes.Command) (nodes.Output, error) {
	if c.String() != nodes.ReadFile(f.path).String() {
		return nodes.Output{}, fmt.Errorf("unexpected command: %s", c)
	}
	return nodes.Output{Stdout: f.text}, nil
}

func storedRecord[T any](t *testing.T, file, name string, keys ...string) *T {
	t.Helper()
	cluster := oneFile{path: "/etc/pve/priv/" + path.Base(file), text: string(stored.Read(t, file))}

	record, err := readRecord[T](&op.Op{Env: &op.Env{Nodes: cluster}, Ctx: t.Context()}, "pve1", name, keys...)
	if err != nil {
		t.Fatal(err)
	}
	return record
}

func wantWholeRecord[T any](t *testing.T, file, name string, keys ...string) {
	t.Helper()
	stored.WantWhole(t, stored.Read(t, file), storedRecord[T](t, file, name, keys...))
}

func TestTheStoredRecordsOfRepairsOpenWhole(t *testing.T) {
	wantWholeRecord[osdRecord](t, "8a97bdc/quorate-osd-0.json", op.OSDRecordName(0), "uuid")
	wantWholeRecord[nodeRecord](t, "8a97bdc/quorate-add-pve3.json", "add-pve3")
	wantWholeRecord[nodeRecord](t, "8a97bdc/quorate-remove-pve3.json", "remove-pve3")
}

func TestTheRemovalOfANodeReadsAStoredMaintenance(t *testing.T) {
	got := storedRecord[maintenanceRecord](t, "24f8d7a6/quorate-maintenance-pve2.json", "maintenance-pve2")
	want := &maintenanceRecord{Stopped: []int{101, 200}, HAIgnored: []int{101}, NoBoot: []int{200}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
