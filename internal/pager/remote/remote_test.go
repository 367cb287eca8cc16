package remote

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
)

// A pagerNode has a pager with a password, and notes the last request of curl.
type pagerNode struct {
	nodes.Shell
	curl nodes.Command
}

func (n *pagerNode) Run(_ context.Context, c nodes.Command) (nodes.Output, error) {
	if c.String() == nodes.ReadFile(pager.PasswordFile).String() {
		return nodes.Output{Stdout: "hunter2"}, nil
	}
	n.curl = c
	return nodes.Output{Stdout: "[]"}, nil
}

func TestCurlGetsThePasswordOutsideOfItsArguments(t *testing.T) {
	node := &pagerNode{}
	if _, err := ReadOnly(node).Alerts(t.Context()); err != nil {
		t.Fatal(err)
	}
	arguments := strings.Join(node.curl.Argv, " ")
	if strings.Contains(arguments, "hunter2") || !strings.Contains(arguments, "--config - ") || string(node.curl.Stdin) != "user = \"quorate-pager:hunter2\"\n" {
		t.Errorf("%s gets the input %q", arguments, node.curl.Stdin)
	}
}
