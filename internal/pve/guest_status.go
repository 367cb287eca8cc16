package pve

// A GuestStatus is the status of a guest in the words of Proxmox VE and QEMU. Show it to people, and decide by its Activity.
//
// In /cluster/resources, a VM with a QEMU process has the status that QEMU reports, such as paused. The list of one node's VMs and
// status/current say "running" for any VM with a process; status/current has QEMU's status in the field qmpstatus.
type GuestStatus string

// The statuses that this program sets itself when it builds a Guest from other data than the API, such as metrics.
const (
	StatusRunning GuestStatus = "running"
	StatusStopped GuestStatus = "stopped"
	StatusUnknown GuestStatus = "unknown"
	// StatusForgotten is our own status, not one of Proxmox VE: the guest has no current status, and no earlier status is known either.
	StatusForgotten GuestStatus = "not seen running"
)

// StatusPaused is the status of a VM that a command has paused, or that has arrived by a migration and has not been resumed.
const StatusPaused GuestStatus = "paused"

// StatusAsleep is the status of a VM whose operating system has suspended it to RAM.
const StatusAsleep GuestStatus = "suspended"

// An Activity is what a GuestStatus means.
type Activity int

const (
	// Unlisted is the activity of a status that guestStatuses lacks. Only QEMU adds new statuses, so the VM has a process, but its state is
	// unknown.
	Unlisted Activity = iota
	// Unreported means that Proxmox VE has no status: the guest is new, or its node has sent none for five minutes.
	Unreported
	// Off means that the guest has no state in memory.
	Off
	// Running means that the guest runs. It includes short pauses that end by themselves, such as the last step of a migration.
	Running
	// Paused is a VM that was paused on request, or sleeps. `qm resume` continues it.
	Paused
	// NotBooted is a VM whose process waits before the first instruction. `qm resume` boots it.
	NotBooted
	// Faulted is a VM that QEMU has stopped after an error. It does not continue by itself.
	Faulted
	// Arriving is a VM that waits for its memory from a migration.
	Arriving
	// Departed is a VM whose memory a migration has copied to another node. The migration task ends the QEMU process that is left here.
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

	StatusPaused: Paused,
	StatusAsleep: Paused,
	"debug":      Paused,

	"prelaunch": NotBooted,

	"io-error":       Faulted,
	"internal-error": Faulted,
	"guest-panicked": Faulted,
	"watchdog":       Faulted,

	"inmigrate":   Arriving,
	"postmigrate": Departed,
}

// GuestStatuses returns all statuses of Proxmox VE and QEMU that this package knows, sorted.
func GuestStatuses() []string { return sortedWords(guestStatuses) }

// Activity returns what the status means. The empty status is Unreported.
func (s GuestStatus) Activity() Activity {
	if s == "" || s == StatusForgotten {
		return Unreported
	}

	return guestStatuses[s]
}

// WaitsForMigration reports whether a VM is paused at one end of a migration. Only the migration task resumes or ends it.
func (a Activity) WaitsForMigration() bool { return a == Arriving || a == Departed }

// Activity returns what the status of the guest means. To back up a VM that is off, Proxmox VE starts a QEMU process that only reads the
// disks and does not boot (PVE::VZDump::QemuServer). Such a VM counts as Off.
func (g Guest) Activity() Activity {
	activity := g.Status.Activity()
	if activity == NotBooted && g.Lock.IsOfBackup() {
		return Off
	}

	return activity
}

// IsOn reports whether the guest has a process, even a paused one. Such a guest uses memory, and loses its state if its node fails.
func (g Guest) IsOn() bool {
	activity := g.Activity()
	return activity != Off && activity != Unreported
}

// IsOff reports whether the guest is known to be off. A guest without a status is neither on nor off.
func (g Guest) IsOff() bool { return g.Activity() == Off }
