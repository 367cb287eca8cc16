package drill

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
)

// A labShell runs commands on a node with real daemons.
type labShell struct {
	lab  *lab.Lab
	node int
}

func (s labShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	cmd := s.lab.Command(ctx, s.node, append([]string{"env", "CEPH_CONF=" + s.lab.CephConf()}, c.Argv...)...)
	var stderr bytes.Buffer
	cmd.Stdin = bytes.NewReader(c.Stdin)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", c, err, &stderr)
	}
	return nodes.Output{Stdout: string(out), Stderr: stderr.String()}, err
}

func (s labShell) must(t *testing.T, c nodes.Command) string {
	t.Helper()
	out, err := s.Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return out.Stdout
}

func TestLabImageIsFilledOnceAndOnlyInItsNamespace(t *testing.T) {
	shell := labShell{lab.New(t, lab.Options{Nodes: 1, Ceph: true, NoErasure: true, CephPGs: 8}), 1}
	const own, other = "rbd/clusterA/vm-102-disk-0", "rbd/vm-102-disk-0"
	shell.must(t, nodes.Change("rbd", "namespace", "create", "rbd/clusterA"))
	shell.must(t, nodes.Change("rbd", "create", "--size", "8M", own))
	shell.must(t, nodes.Change("rbd", "create", "--size", "8M", other))
	zeros := shell.must(t, nodes.SumImage(own))
	if err := fillEmptyImage(t.Context(), shell, own); err != nil {
		t.Fatal(err)
	}
	filled := shell.must(t, nodes.SumImage(own))
	if filled == zeros || shell.must(t, nodes.SumImage(other)) != zeros {
		t.Error("the data is not in the image of the namespace alone")
	}
	if err := fillEmptyImage(t.Context(), shell, own); err == nil || !strings.Contains(err.Error(), "already has data") {
		t.Errorf("a second write: %v", err)
	}
	if shell.must(t, nodes.SumImage(own)) != filled {
		t.Error("an image with data was changed")
	}
}
