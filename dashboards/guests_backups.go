package dashboards

import clusterstate "github.com/quorate/quorate/internal/cluster"

// storedBackupsTable says for each guest and storage whether the newest backup is verified, stored, or only reported by a task.
func storedBackupsTable() Panel {
	const about = "The newest backup of each guest on each storage, the worst first. verified and stored are from Proxmox Backup Server, " +
		"which needs a token. task OK: only the log of a task shows the backup, which may no longer exist."
	const ofChosen = ` and on (cluster, id) ` + chosenGuests
	const byStorage = `max by (cluster, id, storage) `

	var words []Word
	for _, state := range clusterstate.BackupStates()[1:] { // a guest without a known backup has no row
		w := Word{Value: int(state), Text: state.String(), Colour: grey}
		switch alert := (clusterstate.Backup{State: state}).Alert(); {
		case alert != "":
			w.Colour = orange
			w.Alert = string(alert)
		case state == clusterstate.BackupUnknown:
			w.Colour = purple
		case state == clusterstate.BackupVerified:
			w.Colour = green
		}
		words = append(words, w)
	}

	age := func(metric string) string {
		return `time() - ` + byStorage + `(` + metric + `{CLUSTER}` + ofChosen + `)`
	}
	const states = `(` + byStorage + `(quorate_guest_backup_state{CLUSTER})
or 5 * group by (cluster, id, storage) (quorate_guest_backup_storage_timestamp_seconds{CLUSTER}))` + ofChosen // 5 is BackupTaskOK

	return table("Stored backups", about, guestKeys(Key{Label: "storage", Title: "Storage"}),
		Column{Title: "Backup", Expr: states, Words: words},
		Column{Title: "Newest", Expr: age("quorate_guest_backup_newest_timestamp_seconds"), Unit: "s", whole: true},
		Column{Title: "Oldest", Expr: age("quorate_guest_backup_oldest_timestamp_seconds"), Unit: "s", whole: true},
		Column{Title: "Number", Expr: byStorage + `(quorate_guest_backups_stored{CLUSTER}` + ofChosen + `)`, whole: true},
		Column{Expr: `group by (cluster, id, storage) (` + states + `)` + named},
	).none("no backup is known").ascending("Backup").runbooks("GuestBackupMissing", "GuestBackupCorrupt")
}
