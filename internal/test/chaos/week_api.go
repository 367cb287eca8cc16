package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/sites"
)

// A siteAPI is the API of a node, with the sizes, storages and hardware of a site.
type siteAPI struct {
	exporterAPI
	*week
}

func (k *week) machineOf(n *node) sites.Node { return k.site.Nodes[n.id-1] }

// usedMemory returns that of the system, the OSDs and the guests, without the cache of ZFS.
func (k *week) usedMemory(n *node) int64 {
	used := int64(2+3*k.shape.osdsPerNode) * sites.GiB
	for _, g := range k.guestsOn(n) {
		if g.running {
			used += k.usedBy(k.described[g])
		}
	}
	return used
}

func (a siteAPI) Resources(ctx context.Context) (all []pve.Resource, err error) {
	guests := map[int64]sites.Guest{}
	for _, g := range a.described {
		guests[int64(g.VMID)] = g
	}
	rows, err := a.exporterAPI.Resources(ctx)
	for _, row := range rows {
		switch row.Type {
		case "storage":
		case "node":
			all = append(append(all, a.nodeRow(row)), a.storageRows(a.nodeNamed(row.Node))...)
		default:
			all = append(all, a.guestRow(row, guests[row.VMID.V]))
		}
	}
	return all, err
}

func (a siteAPI) nodeRow(row pve.Resource) pve.Resource {
	if n := a.nodeNamed(row.Node); row.MaxMem.Known {
		row.MaxMem = known(a.machineOf(n).Memory)
		row.Mem = known(a.usedMemory(n) + a.zfsCacheOf(n))
		row.CPU = pve.Float{V: a.valueOn(n, sites.Range{Idle: 0.1, Busy: 0.4}), Known: true}
		row.MaxCPU = pve.Float{V: float64(a.machineOf(n).CPU.Threads), Known: true}
	}
	return row
}

// memoryOf returns the limit of a guest in bytes.
func memoryOf(g sites.Guest) int64 {
	memory, _ := strconv.ParseInt(pve.ParseGuestFile(g.Config)["memory"], 10, 64) // each guest has it
	return memory << 20
}

func (k *week) guestRow(row pve.Resource, g sites.Guest) pve.Resource {
	if !row.MaxMem.Known {
		return row
	}
	row.MaxMem = known(memoryOf(g))
	row.Template.V = strings.Contains(g.Config, "\ntemplate: 1\n")
	row.Mem = known(0)
	if row.Status == "running" {
		row.Mem = known(k.usedBy(g))
	}
	return row
}

func (a siteAPI) storageRows(n *node) (all []pve.Resource) {
	for _, s := range a.site.Storages {
		row := a.viewpoint.storage(n, s.ID, s.Type)
		row.Content = pve.Text(s.Content)
		row.Shared.V = s.Shared()
		switch {
		case a.targetOff && s.ID == a.site.Jobs[0].Storage:
			row.Status = "unknown"
			row.MaxDisk = pve.Int{}
			row.Disk = pve.Int{}
		case row.MaxDisk.Known:
			row.MaxDisk = known(s.Size)
			row.Disk = known(int64(float64(s.Size) * a.usedOf(s)))
		}
		all = append(all, row)
	}
	return all
}

func (a siteAPI) Replication(ctx context.Context, node string) ([]pve.ReplicationJob, error) {
	return pve.Read[[]pve.ReplicationJob](ctx, a, pve.NodePath(node, "replication"))
}

// Do implements pve.API with the requests of the forecast.
func (a siteAPI) Do(_ context.Context, method, path string, _ pve.Params, out any) error {
	answer, err := a.answer(path)
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	text, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

func (a siteAPI) answer(path string) (any, error) {
	if !a.viewpoint.self.apiAnswers() {
		return nil, errNoAnswer
	}
	switch path {
	case "/version":
		return object{"version": a.site.Version + ".1", "release": a.site.Version}, nil
	case "/cluster/resources?type=node":
		var rows []object
		for _, n := range a.nodes {
			rows = append(rows, object{"id": "node/" + n.name, "type": "node", "node": n.name})
		}
		return rows, nil
	case "/cluster/resources?type=storage":
		var rows []object
		for _, n := range a.nodes {
			for _, row := range a.storageRows(n) {
				rows = append(rows, resourceRow(row))
			}
		}
		return rows, nil
	}
	name, what, _ := strings.Cut(strings.TrimPrefix(path, "/nodes/"), "/")
	if n := a.nodeNamed(name); n.apiAnswers() {
		what, _, _ = strings.Cut(what, "?")
		return a.nodeAnswer(n, what)
	}
	return nil, refusal(595, "Connection refused")
}

func (a siteAPI) nodeAnswer(n *node, what string) (any, error) {
	machine := a.machineOf(n)
	rows := []object{}
	switch what {
	case "status":
		cpu := object{"model": machine.CPU.Model, "flags": machine.CPU.Flags, "cpus": machine.CPU.Threads}
		return object{"cpuinfo": cpu, "current-kernel": object{"machine": "x86_64"}}, nil
	case "certificates/info":
		return a.certificateRows(n), nil
	case "network":
		rows = append(rows, object{"iface": a.site.Networks[0].Bridge, "active": 1})
		for _, name := range machine.Paths {
			if bridge, is := strings.CutPrefix(name, "/sys/class/net/"); is {
				rows = append(rows, object{"iface": bridge, "active": 1})
			}
		}
	case "capabilities/qemu/machines":
		rows = append(rows, object{"id": "pc-q35-9.2+pve1"}, object{"id": "pc-q35-8.1"})
	case "hardware/pci":
		for address, id := range machine.PCI {
			vendor, device, _ := strings.Cut(id, ":")
			rows = append(rows, object{"id": address, "vendor": "0x" + vendor, "device": "0x" + device})
		}
	case "storage/local/content":
		for _, name := range machine.Paths {
			if file, is := strings.CutPrefix(name, "/var/lib/vz/template/"); is {
				rows = append(rows, object{"volid": "local:" + file})
			}
		}
	case "replication":
		for _, g := range where(a.guestsOn(n), func(g *guest) bool { return a.replicas[g] != nil }) {
			rows = append(rows, a.replicationRow(g))
		}
	default:
		return nil, refusal(http.StatusNotImplemented, "not in the model")
	}
	return rows, nil
}

func (a siteAPI) replicationRow(g *guest) object {
	r := a.replicas[g]
	next := a.clock(r.due).Unix()
	if a.waitsForTarget(g) {
		next = 0
	}

	return object{
		"id": fmt.Sprint(g.vmid, "-0"), "type": "local", "guest": g.vmid, "source": g.node.name, "target": a.otherNode(g.node).name,
		"last_sync": a.clock(r.synced).Unix(), "last_try": a.clock(r.tried).Unix(), "next_sync": next, "fail_count": r.fails,
	}
}
