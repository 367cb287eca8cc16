package dashboards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// guestsAndNodes returns the page that shows which guest runs on which node, and the resources that guests and nodes use.
func guestsAndNodes() Dashboard {
	return Dashboard{
		UID: uidGuests, Title: "Guests and nodes",
		Question: "Which guests run on which node, what uses the most resources, and which guest has no backup?",
		First:    "Nodes",
		Variables: []Variable{
			nodeMenu(),
			guestMenu(`pve_guest_info{CLUSTER, node=~"$node"}`),
			topCPUVariable(),
			topMemoryVariable(),
		},
		Rows: []Row{
			tileRow("Current state", guestTiles()...),
			{Title: "Nodes", Panels: []Panel{nodeTable()}},
			{Title: "Guests", Panels: []Panel{guestTable()}},
			{Title: "Load", Panels: []Panel{
				graph("CPU of nodes", "Used share of all CPUs of the node.", "percentunit", line(nodeLoad("$node", "pve_cpu_usage_ratio", ""), "{{node}}")).
					atMostPoints(fewPoints),
				graph("Memory of nodes", "Used share of the memory. If a node fails, the other nodes need memory for its HA guests.", "percentunit",
					line(nodeLoad("$node", "pve_memory_usage_bytes", "pve_memory_size_bytes"), "{{node}}")).atMostPoints(fewPoints),
				guestCPUGraph(),
				guestMemoryGraph(),
			}},
			{Title: "Traffic of guests", Collapsed: true, Panels: []Panel{
				guestTrafficGraph("Network of guests", "Received and sent data", "pve_network_receive_bytes_total", "pve_network_transmit_bytes_total"),
				guestTrafficGraph("Disks of guests", "Read and written data", "pve_disk_read_bytes_total", "pve_disk_written_bytes_total"),
			}},
			fileSystemRow(),
			{Title: "Storages and backups", Panels: []Panel{
				storageTable(),
				graph("Use of storages", "The used share of each storage, on the node where it is the highest."+aboutDefaultLine, "percentunit",
					line(storageUse("$node"), "{{storage}}")).steps(storageSteps()...).atMostPoints(fewPoints).runbooks("StorageGrowth"),
				withoutBackupTable().size(12, 8),
				storedBackupsTable(),
			}},
			{Title: "Replication and failed tasks", Collapsed: true, Panels: []Panel{
				replicationTable(),
				graph("Failed tasks", "Tasks of Proxmox VE that ended with an error, by type. With only a token, they are those of all nodes.", "none",
					line(`sum by (cluster, node, type) ((`+newEvents(`pve_task_failed_total{CLUSTER}`, "$__interval")+`)`+onChosenNodesOrAll+`) > 0`, "{{node}} {{type}}")).
					bars().runbooks("BackupFailed").shows(AfterTaskFailure),
			}},
			{Title: "Disks and pools", Collapsed: true, Panels: []Panel{diskTable(), zfsPoolTable(), thinPoolTable()}},
			Row{Title: "RAID and temperatures", Panels: []Panel{
				mdArrayTable(),
				graph("Temperatures of nodes", "Hottest sensor of each node, without disks.", "celsius",
					line(`max by (cluster, node) (node_hwmon_temp_celsius{CLUSTER}`+onChosenNodes+`)`, "{{node}}")).
					runbooks("TemperatureCritical", "TemperatureUnusual").size(24, 8).shows(WithHardware),
			}}.needsPackage(),
		},
	}
}

const (
	// allGuests has the guests without the templates.
	allGuests = `pve_guest_info{CLUSTER, template!="1"}`

	// chosenGuests has the guests that the user has chosen in the menus. Those of a lost node lose the label template.
	chosenGuests = `pve_guest_info{CLUSTER, template!="1", node=~"$node", id=~"$guest"}`

	// onOnlineNodes drops the guests and storages of a lost node, because Proxmox VE repeats their last values for 5 minutes.
	onOnlineNodes = `
  and on (cluster, instance, node) label_replace(pve_up{id=~"node/.+"} == 1, "node", "$1", "id", "node/(.+)")` + withQuorum

	// withGuestLabels precedes a selector of pve_guest_info, and adds its labels to a metric of guests.
	withGuestLabels = `
  * ignoring (node, name, type, template, tags) group_right () `

	// ofOnlineGuests keeps the series of the chosen guests whose node is online.
	ofOnlineGuests = ` and on (cluster, instance, id) (` + chosenGuests + onOnlineNodes + `)`

	notBackedUp = `pve_guest_info{CLUSTER, template!="1"} and on (cluster, id) (pve_not_backed_up_info == 1 or quorate_guest_backup_jobs == 0)`
)

func guestTiles() []Panel {
	// While pvestatd reports nothing, pve_up is absent, and the process of a guest counts.
	const states = `max by (cluster, id) (pve_up{CLUSTER}` + withGuestLabels + allGuests + onOnlineNodes + `
  or quorate_guest_process_up{CLUSTER}` + withQuorum + ` or 0 * ` + allGuests + withQuorum + `)`
	return []Panel{
		nodesOnlineTile().size(5, 3),
		nodesDownTile().size(5, 3),
		tile("Guests running", "Guests that run on an online node. That includes VMs that are paused, or stopped by an error. Templates are not counted.",
			`sum by (cluster) (`+states+`)`).of(`count by (cluster) (group by (cluster, id) (`+allGuests+withQuorum+`))`).runbooks("VMStoppedByError").size(6, 3),
		tile("No backup job", "Guests that are in no enabled backup job.",
			`count by (cluster) (group by (cluster, id) (`+notBackedUp+`))
or 0 * group by (cluster) (pve_not_backed_up_total{CLUSTER})`).runbooks("GuestNotBackedUp").size(4, 3),
		tile("Failed backups", "Backup tasks that failed in the selected time range.",
			`sum by (cluster) (`+newEvents(`pve_task_failed_total{CLUSTER, type="vzdump"}`, "$__range")+`)`).runbooks("BackupFailed").size(4, 3),
	}
}

func guestTable() Panel {
	const about = "All guests with their resource usage, those that are down first. " +
		"The used disk is the root disk of a container. VMs have the row File systems in VMs. Size: of that disk. Task OK: the age of the last backup task that saved it. " + aboutDownWords
	setting := func(expr string) string {
		return `max by (cluster, id) (` + expr + ` and on (cluster, id) ` + chosenGuests + `)`
	}
	load := func(expr string) string { return `max by (cluster, id) (` + expr + ofOnlineGuests + `)` }
	backup := lastBackupColumn(chosenGuests)

	return table("Guests", about,
		guestKeys(Key{Label: "node", Title: "Node", Link: uidGuests}, Key{Label: "cause", Title: "Why off", Texts: causeTexts}),
		guestStateColumn(chosenGuests),
		Column{Title: "CPU", Expr: load(`pve_cpu_usage_ratio`), Unit: "percentunit", Bar: true},
		Column{Title: "CPUs", Expr: setting(`pve_cpu_usage_limit`)},
		Column{Title: "Memory", Expr: load(`pve_memory_usage_bytes / pve_memory_size_bytes`), Unit: "percentunit", Bar: true, colour: memory},
		Column{Title: "RAM", Expr: setting(`pve_memory_size_bytes`), Unit: "bytes"},
		Column{
			Title: "Disk", Expr: setting(`pve_disk_usage_bytes / (pve_disk_size_bytes > 0)`), Unit: "percentunit",
			Words: []Word{{0, "-", grey, ""}}, Plain: true, whole: true,
		},
		Column{Title: "Size", Expr: setting(`pve_disk_size_bytes`), Unit: "bytes"},
		Column{Title: "Uptime", Expr: load(`pve_uptime_seconds`), Unit: "s", whole: true},
		backup,
		Column{Expr: guestsWithNames},
		Column{Expr: guestCauses},
	).size(24, 14).none("unknown").descending("State").ascending("Name")
}

// guestsWithNames has the labels node and name for each chosen guest. Proxmox VE forgets the names on a lost node after 5 minutes, so
// those of quorate_guest_lost_info win.
const guestsWithNames = `topk by (cluster, id) (1, max by (cluster, id, node, name) ((` + chosenGuests + `
  or 2 * quorate_guest_lost_info{CLUSTER, node=~"$node", id=~"$guest", name!=""})` + unlessOutvoted + `))`

// guestStateColumn has the state of each guest in a selector of pve_guest_info. The guests that need attention have the highest numbers.
func guestStateColumn(guests string) Column {
	// A guest can be down while no exporter has the list of guests.
	down := reportedOffStates
	if guests != allGuests {
		down += ` and on (cluster, id) ` + guests
	}

	// pve_up supplies 0 and 1.
	states := `max by (cluster, id) (` + down + `)
or max by (cluster, id) ((9 * ` + guestsWithActivity(pve.Faulted) + `
  or 2 * ` + guestsWithActivity(pve.Paused, pve.NotBooted) + ` or pve_up)
  and on (cluster, instance, id) (` + guests + onOnlineNodes + `))
or 3 * group by (cluster, id) (` + guests + `)`

	words := []Word{{0, "stopped", grey, ""}, {1, "running", green, ""}, {2, "paused", grey, ""}, {3, "unknown", purple, ""}}
	return Column{Title: "State", Expr: states, Words: append(words, downWords()...)}
}

// noBackup stands for the age of a backup that is not known. It is higher than each real age, so that these guests come first.
const noBackup = 1_000_000_000

// lastBackupColumn has the age of the last task that saved each guest in a selector of pve_guest_info. It keeps those of a lost node for a day.
func lastBackupColumn(guests string) Column {
	return Column{
		Title: "Task OK", Unit: "s", Words: []Word{{noBackup, "none known", purple, ""}}, Plain: true, whole: true,
		Expr: fmt.Sprintf(`(time() - max by (cluster, id) (last_over_time(quorate_guest_backup_timestamp_seconds[1d]))
  or %d * group by (cluster, id) (pve_guest_info))
and on (cluster, id) %s`, noBackup, guests),
	}
}

// guestsWithActivity has the VMs whose status belongs to one of the activities. pve_up cannot show these states, because it is also 1 for a
// VM that QEMU has halted.
func guestsWithActivity(activities ...pve.Activity) string {
	var statuses []string
	for _, status := range pve.GuestStatuses() {
		if slices.Contains(activities, pve.GuestStatus(status).Activity()) {
			statuses = append(statuses, status)
		}
	}

	return `quorate_guest_status{CLUSTER, status=~"` + strings.Join(statuses, "|") + `"}`
}

// guestCauses has a series for each chosen guest. If it is off, the label cause has the reason that the exporters report.
const guestCauses = `topk by (cluster, id) (1, group by (cluster, id, cause) (
  quorate_guest_off_timestamp_seconds{CLUSTER, cause=~"oom_kill|interrupted|node_lost"} > 0
  unless on (cluster, id) pve_up == 1 and on (cluster, id) ` + chosenGuests + `
))
or on (cluster, id) group by (cluster, id) (` + chosenGuests + `)`

func causeTexts() map[string]string {
	return map[string]string{"oom_kill": "out of memory", "interrupted": "node failure", "node_lost": "node lost"}
}

func withoutBackupTable() Panel {
	// The API also reports 0 to a token that may not see the guests.
	const noneIsMissing = ` and on (cluster) pve_not_backed_up_total == 0 and on (cluster) pve_guest_info`
	return table("Guests without a backup", "Guests that are in no enabled backup job. Templates are not listed.", guestKeys(),
		Column{Expr: `group by (cluster, id, name) (` + notBackedUp + `)`},
	).orAllClear("All guests are in a backup job", allAnswer(`pve_cluster_quorum == 1`)+noneIsMissing).
		none("unknown").ascending("Guest").runbooks("GuestNotBackedUp", "GuestBackupOld")
}

func replicationTable() Panel {
	job := func(expr string) string { return `max by (cluster, id) (` + expr + `)` }
	return table("Replication", "Jobs that copy local disks to another node. After a failover, the changes since the last copy are lost.",
		[]Key{
			{Label: "id", Title: "Job", example: "1000-0"}, {Label: "guest", Title: "Guest", guest: true},
			{Label: "source", Title: "From", isLast: true}, {Label: "target", Title: "To", isLast: true},
		},
		Column{Title: "Age", Expr: job(`time() - (pve_replication_last_sync_timestamp_seconds{CLUSTER} > 0)`), Unit: "s"},
		Column{Title: "Failures", Expr: job(`pve_replication_failed_syncs{CLUSTER}`), Steps: []Step{from(2, orange, "ReplicationFailed")}},
		Column{Expr: `max by (cluster, id, guest, source, target) (pve_replication_info{CLUSTER})`},
	).size(12, 8).descending("Failures").descending("Age").shows(WithReplication)
}
