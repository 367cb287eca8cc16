package statuspage

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// shownTables drops empty tables and empty columns, and moves the rows with a fault to the top of each table.
func shownTables(all ...table) []table {
	all = slices.DeleteFunc(all, func(t table) bool { return len(t.Rows) == 0 && t.Note == "" })
	for i := range all {
		all[i].faultsFirst()
		all[i].dropEmptyColumns()
	}
	return all
}

// loads has the resource usage of nodes and guests, by their ID, such as node/pve1 or qemu/100.
type loads struct{ cpu, cpus, memory, memorySize, disk, diskSize, uptime map[string]float64 }

func newLoads(f collector.MetricSet) loads {
	return loads{
		cpu:        f.By(metricname.PVECPUUsageRatio, "id"),
		cpus:       f.By(metricname.PVECPUUsageLimit, "id"),
		memory:     f.By(metricname.PVEMemoryUsageBytes, "id"),
		memorySize: f.By(metricname.PVEMemorySizeBytes, "id"),
		disk:       f.By(metricname.PVEDiskUsageBytes, "id"),
		diskSize:   f.By(metricname.PVEDiskSizeBytes, "id"),
		uptime:     f.By(metricname.PVEUptimeSeconds, "id"),
	}
}

// areCurrent reports whether the usage of a node or guest is known and current. If its state is critical or unknown, the values may be
// stale: Proxmox VE repeats the last ones for five minutes.
func (l loads) areCurrent(id string, state verdict.Condition) bool {
	_, known := l.cpu[id]
	return known && state.Severity != cluster.Critical && state.Severity != cluster.Unknown
}

func (l loads) cpuCell(id string) cell {
	note := ""
	if n := l.cpus[id]; n == 1 {
		note = "of 1 CPU"
	} else if n > 0 {
		note = "of " + strconv.FormatFloat(n, 'g', -1, 64) + " CPUs"
	}
	return percentCell(l.cpu[id], 1, note)
}

// ofNode returns the CPU and memory cells of a node. Both are empty if the values are not current.
func (l loads) ofNode(name string, state verdict.Condition, faulty faultIndex) (cpu, memory cell) {
	id := "node/" + name
	if !l.areCurrent(id, state) {
		return cell{}, cell{}
	}
	memory = fullnessCell(l.memory[id], l.memorySize[id])
	memory.Severity = faulty.severity(name, cluster.NodeMemoryLow)
	return l.cpuCell(id), memory
}

// ofGuest returns the CPU, memory and uptime of a guest. All are empty if it does not run, or if the values are not current.
func (l loads) ofGuest(g verdict.GuestCondition, faulty faultIndex) (cpu, memory, uptime cell) {
	id := g.ID().Label()
	if !g.IsOn() || !l.areCurrent(id, g.Condition) {
		return cell{}, cell{}, cell{}
	}
	memory = usedBytesCell(l.memory[id], l.memorySize[id])
	memory.Severity = faulty.severity(g.SID(), cluster.ContainerMemoryLow)
	return l.cpuCell(id), memory, durationCell(l.uptime[id])
}

func nodeTable(s cluster.State, found verdict.Health, load loads, latest history.Latest, faulty faultIndex) table {
	t := table{
		Title:   "Nodes",
		Columns: []string{"Node", "State", "Faults", "CPU", "Memory", "Root disk", "Running guests", "HA", "Temperature", "Updates", "Up for"},
		Filters: []string{"State"},
	}

	byName := func(a, b cluster.Node) int { return human.CompareNames(a.Name, b.Name) }
	for _, n := range slices.SortedFunc(slices.Values(s.Nodes), byName) {
		state := verdict.NodeCondition(s, n)
		cpu, memory := load.ofNode(n.Name, state, faulty)
		name := nodeCell(n.Name).at(placeOfNode(s, n.Name, anyTab))

		var root, running, uptime cell
		if n.Online {
			root = rootCell(s, n)
			root.Severity = found.RootSeverity(n.Name)
			uptime = durationCell(float64(n.Uptime))
		}
		// A remote exporter reads no journal. It has a reason only if the tasks reach back to the time before the boot.
		if b, known := s.LastBoot(n); known && (!s.Remote || b.Why.Journal == bootreason.OnlyTasks) {
			uptime.Note = "last boot: " + b.Why.Sentence()
		}
		if n.Online && !n.Silent && s.HasQuorum() && s.Guests != nil {
			count, others := verdict.GuestsOnNode(s, n.Name)
			running = number(strconv.Itoa(count), float64(count))
			running.Note = others
		}

		updates := formattedCell(latest.Updates, n.Name, "%.0f")
		if latest.Reboot[n.Name] > 0 {
			updates.Text = cmp.Or(updates.Text, "unknown")
			updates.Note = "reboot pending"
		}

		t.Rows = append(t.Rows, []cell{
			name,
			condition(state),
			faulty.cell(n.Name, state),
			cpu,
			memory,
			root,
			running,
			haCell(s, n.HA),
			formattedCell(latest.Temperature, n.Name, "%.0f °C"),
			updates,
			uptime,
		})
	}
	return t
}

// haCell shows the state of a node or a guest in HA. Without quorum, that is only the last one before the loss, so the cell is empty.
func haCell(s cluster.State, state string) cell {
	if !s.HasQuorum() {
		return cell{}
	}
	return plain(state)
}

// mayHavePage reports whether a link to the status page of a node can work. If this node has no quorum, a node that looks offline from here
// may still be running.
func mayHavePage(s cluster.State, n cluster.Node) bool {
	if s.Remote {
		return false
	}
	return n.Online || !s.HasQuorum()
}

// guestTable lists the guests, grouped by node. ha has the HA state of each guest, by guest ID.
func guestTable(s cluster.State, guests []verdict.GuestCondition, ha map[string]string, load loads, faulty faultIndex, latest history.Latest) table {
	t := table{
		Title:   "Guests",
		Columns: []string{"Guest", "Type", "Node", "State", "Faults", "CPU", "Memory", "Disk", "File system", "Up for", "HA", "Tags"},
		Filters: []string{"Type", "Node", "State", "HA"},
	}

	byNode := func(a, b verdict.GuestCondition) int { return human.CompareNames(a.Node, b.Node) }
	for _, g := range slices.SortedStableFunc(slices.Values(guests), byNode) {
		id := g.ID().Label()
		cpu, memory, uptime := load.ofGuest(g, faulty)

		var fileSystem cell
		if g.Kind == pve.KindVM {
			fileSystem = fullestFileSystem(s, g, load, latest)
		}
		disk := sizeCell(load.diskSize[id])
		if used := load.disk[id]; used > 0 && cpu.Text != "" { // always 0 for a VM, because Proxmox VE does not read its file systems
			disk.Note = human.Size(used) + " used"
		}
		root := load.containerRoot(g)
		if disk.Severity = verdict.ContainerDiskSeverity(s, g.Guest, root); disk.Severity != "" {
			disk.Note = fmt.Sprintf("%.0f %% used", 100*root.Used)
		}

		t.Rows = append(t.Rows, []cell{
			guestCell(s, g, anyTab),
			plain(kindText(g.Kind)),
			nodeCell(g.Node),
			condition(g.Condition),
			faulty.cell(g.SID(), g.Condition),
			cpu,
			memory,
			disk,
			fileSystem,
			uptime,
			haCell(s, ha[id]),
			plain(strings.ReplaceAll(g.Tags, ";", " ")),
		})
	}
	return t
}

func kindText(kind string) string {
	if kind == pve.KindContainer {
		return "CT"
	}
	return "VM"
}

// unseenVMs returns a note for each reason why the file systems of VMs are unknown, with these VMs.
func unseenVMs(s cluster.State) (notes []cell) {
	for _, group := range s.VMsNotSeen() {
		var names []string
		for _, g := range group.Guests {
			names = append(names, g.String())
		}
		note := plain("The file systems of " + human.Count(len(names), "VM") + " are not seen: " + group.Why.Sentence())
		note.Folded = &folded{ID: "unseen-" + string(group.Why), Lines: []string{strings.Join(names, ", ")}}
		notes = append(notes, note)
	}
	return notes
}

// guestCell names a guest. It links to its page, and to one of its tabs in Proxmox VE.
func guestCell(s cluster.State, g verdict.GuestCondition, tab string) cell {
	c := number(g.Guest.String(), float64(g.VMID)).at(placeOf(s, g.Node, g.ID().Label(), tab))
	c.Link = guestLink(g.ID())
	return c
}

// storageTable lists the storages. It has no column for free space: /cluster/resources has only the size and the used bytes, and their
// difference includes the blocks that a file system reserves.
func storageTable(s cluster.State, latest history.Latest) table {
	t := table{
		Title:   "Storages",
		Columns: []string{"Storage", "Type", "Node", "State", "Used", "Full in"},
		Filters: []string{"Type", "Node", "State"},
	}

	for _, v := range verdict.StorageConditions(s) {
		t.Rows = append(t.Rows, []cell{
			storageCell(v).at(placeOfStorage(s, v)),
			plain(v.Type),
			plain(cmp.Or(v.Node, "all")),
			condition(v.Condition),
			storageUsedCell(v),
			durationCell(storageFullIn(s, v, latest)),
		})
	}
	return t
}

// storageCell names a storage, and links to its page.
func storageCell(v verdict.StorageCondition) cell {
	return cell{Text: v.Name, Link: address{storage: v.Name, node: v.Node}.String()}
}

func storageUsedCell(v verdict.StorageCondition) cell {
	used := fullnessCell(float64(v.Used), float64(v.Size))
	if isFault(v.Severity) {
		used.Severity = v.Severity
	}
	return used
}

// storageFullIn returns the seconds until a storage is full, or 0.
func storageFullIn(s cluster.State, v verdict.StorageCondition, latest history.Latest) float64 {
	return cmp.Or(latest.Full[v.Node+"/"+v.Name], max(latest.PoolFull[poolOf(s, v.Name)], 0))
}

// osdsByID returns the OSDs sorted by ID, or nil if Ceph does not answer.
func osdsByID(s cluster.State) []pve.OSD {
	if !s.Ceph.Runs() {
		return nil
	}
	return slices.SortedFunc(slices.Values(s.Ceph.OSDs), func(a, b pve.OSD) int { return a.ID - b.ID })
}

func osdName(o pve.OSD) string { return pve.OSDID(o.ID).String() }

const cephNotRead = "Unknown: the state of Ceph cannot be read."

// cephIsUnknown reports whether the cluster may have daemons of Ceph whose state was not read.
func cephIsUnknown(s cluster.State) bool { return s.Ceph == nil || s.Ceph.Silent }

func osdTable(f collector.MetricSet, s cluster.State) table {
	t := table{Title: "OSDs", Columns: []string{"OSD", "Class", "Node", "State", "Used"}, Filters: []string{"Class", "Node", "State"}}
	if cephIsUnknown(s) {
		t.Note = cephNotRead
		t.Unknown = true
	}

	used := f.By(metricname.CephOSDStatBytesUsed, "ceph_daemon")
	total := f.By(metricname.CephOSDStatBytes, "ceph_daemon")
	classes := map[string]string{}
	for m := range f.Each(metricname.CephOSDMetadata) {
		classes[m.Label("ceph_daemon")] = m.Label("device_class")
	}

	for _, o := range osdsByID(s) {
		name := osdName(o)
		fill := fullnessCell(used[name], total[name])
		fill.Severity = verdict.FillCondition(s.Ceph, o).Severity
		t.Rows = append(t.Rows, []cell{
			plain(name).at(placeOfNode(s, o.Node, osdsTab)),
			plain(classes[name]),
			nodeCell(o.Node),
			condition(verdict.OSDCondition(s, o)),
			fill,
		})
	}
	return t
}

// rootCell shows the root file system of a node as df does: only the percentage counts the blocks that are reserved for root.
func rootCell(s cluster.State, n cluster.Node) cell {
	bytes := fullnessCell(float64(n.RootUsed), float64(n.RootSize)).Note
	return percentCell(float64(s.RootOf(n).Used), float64(n.RootSize), bytes)
}
