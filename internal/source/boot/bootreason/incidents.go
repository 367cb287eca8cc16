package bootreason

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// IsNearMiss reports whether an entry says that an HA daemon updated the watchdog less than 10 s before it would have expired.
func IsNearMiss(e journal.Entry) bool { return isFromWatchdog(e, "updated before expiring") }

// When the OOM killer ends a process, the kernel logs a line "oom-kill:" with the cgroup and the name of the process. The cgroup of a VM
// is /qemu.slice/VMID.scope. For a container, only the kill of its init process counts, because the container survives any other.
var (
	killedVM        = lazyregexp.New(`^oom-kill:.*?,task_memcg=/qemu\.slice/(\d{1,9})\.scope(?:/[^,]*)?,task=kvm,`)
	killedContainer = lazyregexp.New(`^oom-kill:.*?,task_memcg=/lxc/(\d{1,9})/ns(?:/init\.scope)?,task=(?:systemd|init),`)
	scopeOfVM       = lazyregexp.New(`^(\d{1,9})\.scope$`)
)

// KilledGuest returns the guest that an entry reports as killed by the OOM killer.
func KilledGuest(e journal.Entry) (id pve.GuestID, killed bool) {
	// Accept only a line with exactly one field task_memcg. A container can name its own cgroups, and with that text in a name it could
	// imitate the kill of another guest.
	if e.Kernel && strings.Count(e.Message, ",task_memcg=") == 1 {
		if found := killedVM.FindStringSubmatch(e.Message); found != nil {
			return pve.GuestIDOfKind(pve.KindVM, found[1]), true
		}
		if found := killedContainer.FindStringSubmatch(e.Message); found != nil {
			return pve.GuestIDOfKind(pve.KindContainer, found[1]), true
		}
	}
	// The kernel rate-limits its "oom-kill:" lines, so one can be missing. So also accept the message of systemd, which reports each kill
	// and names the scope of the VM as its unit.
	isOOMKill := isFromSystemd(e) && strings.Contains(e.Message, "killed by the OOM killer")
	if found := scopeOfVM.FindStringSubmatch(e.Unit); found != nil && isOOMKill {
		return pve.GuestIDOfKind(pve.KindVM, found[1]), true
	}
	return pve.GuestID{}, false
}

// failedRequest matches the one line that the block layer logs for a request that has failed. Drivers
// and file systems log more lines about the same request. A good disk can reject other operations, such as DISCARD, and
// can give other results, such as "operation not supported" and "reservation conflict".
var failedRequest = lazyregexp.New(`^(?:\w+: )?` +
	`(?:I/O|timeout|critical (?:medium|target|space allocation)|recoverable transport|protection|device offline) error, ` +
	`dev (sd[a-z]+|nvme\d+(?:c\d+)?n\d+), sector \d+ op \w+:\((?:READ|WRITE|FLUSH|ZONE_APPEND)\) flags 0x(\w+)`)

// readAheadFlag is REQ_RAHEAD of the kernel.
const readAheadFlag = 1 << 19

// FailedDisk returns the block device, such as sda or nvme0n1, for which an entry reports a failed read or write.
func FailedDisk(e journal.Entry) (device string, failed bool) {
	found := failedRequest.FindStringSubmatch(e.Message)
	if found == nil || !e.Kernel {
		return "", false
	}

	// The kernel does not retry a read-ahead, so one also fails on a good disk, as during a reset of its link. If the
	// data is needed, a normal read follows.
	flags, _ := strconv.ParseUint(found[2], 16, 64)
	if flags&readAheadFlag != 0 && !strings.Contains(e.Message, "critical medium") {
		return "", false
	}
	return found[1], true
}
