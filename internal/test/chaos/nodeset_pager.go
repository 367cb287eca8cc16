package chaos

import (
	"context"
	"strings"

	"github.com/quorate/quorate/internal/activealerts"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
)

func (s *sequence) pager() activealerts.Pager {
	return activealerts.Pager{Prometheus: prometheusURL(), Alertmanager: alertmanagerURL(), Get: activealerts.HTTP(s.client)}
}

// pagerNodes are nodes whose shells also have the files of guests. The first one that runs has the pager.
type pagerNodes struct {
	nodeSet
	sequence *sequence
}

func (p pagerNodes) Shell(name string) nodes.Shell {
	return pagerShell{viewpoint{p.world, p.world.nodeNamed(name)}, p.sequence}
}

type pagerShell struct {
	viewpoint
	sequence *sequence
}

// Run implements nodes.Shell.
func (p pagerShell) Run(ctx context.Context, c nodes.Command) (out nodes.Output, err error) {
	fails := func(text string) error {
		return &nodes.CommandError{Node: p.self.name, Command: c.String(), Code: 1, Stderr: text}
	}
	last := c.Argv[len(c.Argv)-1]
	switch {
	case !p.self.on:
		return out, errNoAnswer
	case c.Argv[0] == "curl":
		body, err := p.sequence.pager().Get(ctx, last)
		if err != nil {
			return out, fails(err.Error())
		}
		return nodes.Output{Stdout: string(body)}, nil
	case c.Argv[0] != "cat":
		return p.viewpoint.Run(ctx, c)
	case last == pager.AlertmanagerUnitFile && p.self == where(p.members(), func(n *node) bool { return n.on })[0]:
		return out, nil
	}
	for _, g := range p.guests {
		if _, vmid, _ := strings.Cut(g.id(), "/"); strings.HasSuffix(last, "/"+vmid+".conf") {
			return nodes.Output{Stdout: "name: " + g.name + "\n"}, nil
		}
	}
	return out, fails("No such file or directory")
}
