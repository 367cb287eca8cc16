package repair

import (
	"context"
	"fmt"
	"path"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/stored" // oneFile is a cluster whose nodes have one file.
	"github.com/quorate/quorate/provision/internal/op"
)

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

func wantWholeRecord[T any](t *testing.T, file, name string, keys ...string) {
	t.Helper()
	text := stored.Read(t, file)
	cluster := oneFile{path: "/etc/pve/priv/" + path.Base(file), text: string(text)}

	record, err := readRecord[T](&op.Op{Env: &op.Env{Nodes: cluster}, Ctx: t.Context()}, "pve1", name, keys...)
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, record)
}

func TestTheStoredRecordsOfRepairsOpenWhole(t *testing.T) {
	wantWholeRecord[osdRecord](t, "8a97bdc/quorate-osd-0.json", op.OSDRecordName(0), "uuid")
	wantWholeRecord[nodeRecord](t, "8a97bdc/quorate-add-pve3.json", "add-pve3")
	wantWholeRecord[nodeRecord](t, "8a97bdc/quorate-remove-pve3.json", "remove-pve3")
}
