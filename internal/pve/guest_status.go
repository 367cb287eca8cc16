package pve

// A GuestStatus is the status of a guest in the words of Proxmox VE and QEMU. Show it to people, and decide by its Activity.
//
// In /cluster/resources, the status of a VM with a process is that of QEMU. The list of one node and status/current say "running"
// for each process, and the latter has the status of QEMU in the field qmpstatus.
type GuestStatus string

// The statuses that this program sets itself, if it reads a guest from other data.
const (
	StatusRunning GuestStatus = "running"
	StatusStopped GuestStatus = "stopped"
	StatusUnknown GuestStatus = "unknown"
	// StatusForgotten is no word of Proxmox VE. It is for a guest without a status of which no earlier one is known either.
	StatusForgotten GuestStatus = "not seen running"
)

// An Activity is what a GuestStatus means.
type Activity int

const (
	// Unlisted is a status that is not in the table. Only QEMU adds statuses, so there is a process, but its state is unknown.
	Unlisted Activity = iota
	// Unreported means that Proxmox VE has no status: the guest is new, or its node has sent none for five minutes.
	Unreported
	// Off means that the guest has no state in memory.
	Off
	// Running includes short pauses that end without help.
	Running
	// Paused is a VM that was paused on request, or sleeps. `qm resume` continues it.
	Paused
	// NotBooted is a VM whose process waits before the first instruction. `qm resume` boots it.
	NotBooted
	// Faulted is a VM that QEMU has stopped after an error. It does not continue by itself.
	Faulted
	// Arriving is a VM that waits for its memory from a migration.
	Arriving
	// Departed is a VM whose memory a migration has copied. The migration's task ends this process.
	Departed
)

// guestStatuses has all values of these sources:
//   - pve-manager, PVE/API2Tools.pm (extract_vm_stats): unknown
//   - qemu-server, src/PVE/QemuServer.pm, and pve-container, src/PVE/LXC.pm (vmstatus): running, stopped
//   - QEMU, qapi/run-state.json (RunState), which pve-manager's PVE/Service/pvestatd.pm passes on: all others
var guestStatuses = map[GuestStatus]Activity{
	StatusUnknown: Unreported,

	StatusStopped: Off,
	"shutdown":    Off, // the guest has powered off; the process stays until a backup has ended

	StatusRunning:    Running,
	"finish-migrate": Running,
	"save-vm":        Running,
	"restore-vm":     Running,
	"colo":           Running,

	"paused":    Paused,
	"suspended": Paused,
	"debug":     Paused,

	"prelaunch": NotBooted,

	"io-error":       Faulted,
	"internal-error": Faulted,
	"guest-panicked": Faulted,
	"watchdog":       Faulted,

	"inmigrate":   Arriving,
	"postmigrate": Departed,
}

// GuestStatuses returns the statuses of the table, sorted.
func GuestStatuses() []string { return sortedWords(guestStatuses) }

// Activity returns what the status means. The empty status is Unreported.
func (s GuestStatus) Activity() Activity {
	if s == "" || s == StatusForgotten {
		return Unreported
	}

	return guestStatuses[s]
}

// WaitsForMigration reports whether a VM does not run, and only the task of a migration would change that.
func (a Activity) WaitsForMigration() bool { return a == Arriving || a == Departed }

// Activity returns what the status of the guest means. To read the disks of a VM that is off, a backup starts a QEMU that does not
// boot (PVE::VZDump::QemuServer). That VM is Off.
func (g Guest) Activity() Activity {
	activity := g.Status.Activity()
	if activity == NotBooted && g.Lock.IsOfBackup() {
		return Off
	}

	return activity
}

// IsOn reports whether the guest has a process, also a paused one. It needs memory, and loses its state with its node.
func (g Guest) IsOn() bool {
	activity := g.Activity()
	return activity != Off && activity != Unreported
}

// IsOff reports whether the guest is known to be off. A guest without a status is neither on nor off.
func (g Guest) IsOff() bool { return g.Activity() == Off }
