package chaos

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// productNodes are nodes whose shells also have the exporter, the pager and the files of guests.
type productNodes struct {
	nodeSet
	sequence *sequence
}

// Shell implements nodes.Set.
func (p productNodes) Shell(name string) nodes.Shell {
	if n := p.world.nodeNamed(name); n.on && reaches(p.from, n) {
		return productShell{viewpoint{p.world, n}, p.sequence}
	}
	return unreachable{}
}

type productShell struct {
	viewpoint
	sequence *sequence
}

// runsPager returns whether a node has the units of a pager. If the pager is outside, the first node that runs stands in for it.
func (w *world) runsPager(n *node) bool {
	if w.shape.setup == onNodes {
		return hasPager(n)
	}
	return w.shape.setup == outsideWithRelay && n == where(w.members(), func(n *node) bool { return n.on })[0]
}

// Run implements nodes.Shell.
func (p productShell) Run(ctx context.Context, c nodes.Command) (out nodes.Output, err error) {
	fails := func(text string) error {
		return &nodes.CommandError{Node: p.self.name, Command: c.String(), Code: 1, Stderr: text}
	}
	last := c.Argv[len(c.Argv)-1]
	switch {
	case c.String() == nodes.ExporterProcess().String() && p.self.exporterRuns:
		return nodes.Output{Stdout: "/usr/bin/quorate serve\n"}, nil
	case c.String() == nodes.ExporterProcess().String():
		return out, fails("")
	case c.Argv[0] == "systemctl" && strings.Contains(last, "quorate"):
		return nodes.Output{Stdout: "Id=quorate.service\nActiveState=failed\nUnitFileState=enabled\n"}, nil
	case c.Argv[0] == "curl":
		if out.Stdout, err = p.curl(ctx, last); err != nil {
			return out, fails(err.Error())
		}
		return out, nil
	case c.Argv[0] != "cat":
		return p.viewpoint.Run(ctx, c)
	case last == pager.AlertmanagerUnitFile && p.runsPager(p.self):
		return out, nil
	}
	for _, g := range p.guests {
		if strings.HasSuffix(last, fmt.Sprintf("/%d.conf", g.vmid)) {
			return nodes.Output{Stdout: "name: " + g.name + "\n"}, nil
		}
	}
	return out, fails("cat: " + last + ": No such file or directory")
}

func (p productShell) curl(ctx context.Context, address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	if u.Path != "/metrics" {
		return pvesim.Curl(ctx, p.sequence.monitorOn(p.self).client, address)
	}
	answer, err := simulatedViews{p.sequence}.get(ctx, p.self, u.RequestURI())
	if err == nil && answer.Code != http.StatusOK {
		err = fmt.Errorf("curl: (22) The requested URL returned error: %d", answer.Code)
	}
	if err != nil {
		return "", err
	}
	return answer.Body.String(), nil
}
