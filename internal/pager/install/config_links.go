package install

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/manual"
)

// linkRunbooks points the runbook links in rules or dashboards to the exporter of the node on which these files are installed, because that
// node runs whenever they are in use. The links contain the node's IP address, because a phone may not resolve its name.
func (c Config) linkRunbooks(files map[string][]byte, node string) {
	all := slices.Concat(c.Nodes, c.Pagers)
	i := slices.IndexFunc(all, func(n Node) bool { return n.Name == node })
	if i < 0 {
		return
	}
	t := c.newTarget(all[i])
	base := cmp.Or(t.Labels["__scheme__"], "http") + "://" + t.Addresses[0]
	for name, text := range files {
		if name != alertconfig.OwnFile {
			files[name] = []byte(manual.Rebase(string(text), base))
		}
	}
}
