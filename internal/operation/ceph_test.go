package operation

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
)

// Shortened output of `ceph osd ok-to-stop 0 1` in Ceph 16.2.15.
const (
	notOK    = `{"ok_to_stop":false,"osds":[0,1],"num_ok_pgs":0,"num_not_ok_pgs":40,"bad_become_inactive":["1.0","1.1"]}` + "\n"
	notOKErr = "Error EBUSY: unsafe to stop osd(s) at this time (40 PGs are or would become offline)\n"
)

type answering struct {
	nodes.Set
	out nodes.Output
	err error
}

func (a answering) Shell(string) nodes.Shell { return a }

func (a answering) Run(context.Context, nodes.Command) (nodes.Output, error) {
	return a.out, a.err
}

func TestOKToStop(t *testing.T) {
	refused := func(code int, stderr string) error {
		return &nodes.CommandError{Node: "pve1", Command: "ceph osd ok-to-stop 0 1", Code: code, Stderr: stderr}
	}
	for _, tt := range []struct {
		name, stdout string
		err          error
		why, unsure  string
		fails        bool
	}{
		{"OSDs can stop", `{"ok_to_stop":true,"osds":[0,1],"num_ok_pgs":40,"num_not_ok_pgs":0}` + "\n", nil, "", "", false},
		{"OSDs cannot stop", notOK, refused(16, notOKErr), "EBUSY: unsafe to stop osd(s) at this time (40 PGs are or would become offline)", "", false},
		{"unknown", "", refused(11, "Error EAGAIN: 3 pgs have unknown state; cannot draw any conclusions\n"), "", "EAGAIN: 3 pgs have unknown state; cannot draw any conclusions", false},
		{"no connection", "", refused(1, "monclient(hunting): authenticate timed out"), "", "", true},
		{"no ceph", "", refused(127, "ceph: command not found"), "", "", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := &Cluster{Nodes: answering{out: nodes.Output{Stdout: tt.stdout}, err: tt.err}}
			why, unsure, err := c.OKToStop(t.Context(), "pve1", []int{0, 1})
			if why != tt.why || unsure != tt.unsure || (err != nil) != tt.fails {
				t.Errorf("got %q, %q, %v", why, unsure, err)
			}
		})
	}
}
