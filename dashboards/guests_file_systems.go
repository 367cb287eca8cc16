package dashboards

// fileSystemRow shows what the agents of the VMs report.
func fileSystemRow() Row {
	return Row{Title: "File systems in VMs", Collapsed: true, Panels: []Panel{fileSystemTable(), unseenVMTable()}}
}

// ofChosenVMs keeps the series of the chosen guests, and adds their names.
const ofChosenVMs = `
  * on (cluster, id) group_left (name) group by (cluster, id, name) (` + chosenGuests + `)`

func fileSystemTable() Panel {
	const by = "max by (cluster, id, name, mountpoint) ("
	bytes := func(what string) string { return `quorate_guest_filesystem_` + what + `_bytes{CLUSTER}` }
	used := by + bytes("used") + ` / ` + bytes("size") + ofChosenVMs + `)`
	past := func(alert string) string {
		return `group by (cluster, id, name, mountpoint) (` + pastLimit(alert) + `) and on (cluster, id) ` + chosenGuests
	}

	return table("File systems", "As the agent of each VM has last reported them: about hourly, and more often near a limit.",
		guestKeys(Key{Label: "mountpoint", Title: "Mount point", example: "/var/lib/postgresql"}),
		limitColumn(`2 * `+past("VMDiskFull")+"\nor "+past("VMDiskNearFull"), by+bytes("size")+ofChosenVMs+`)`,
			Word{1, "near", orange, "VMDiskNearFull"}, Word{2, "full", red, "VMDiskFull"}),
		Column{Title: "Used", Expr: used, Unit: "percentunit", Bar: true},
		Column{Title: "Size", Expr: by + bytes("size") + ofChosenVMs + `)`, Unit: "bytes"},
	).size(15, 10).none("No agent has reported a file system").descending("Limit").descending("Used").shows(WithHardware)
}

func unseenVMTable() Panel {
	return table("VMs that are not seen", "Running VMs whose file systems are unknown. The status page says what to do.",
		guestKeys(Key{Label: "reason", Title: "Reason", example: "old_qemu_server"}),
		Column{Expr: `group by (cluster, id, name, reason) (quorate_vm_not_seen_info{CLUSTER}` + ofChosenVMs + `)`},
	).size(9, 10).none("No VM is listed").ascending("Guest").shows(WithUnseenVM)
}
