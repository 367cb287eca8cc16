package bootreason

import (
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// IsNearMiss reports whether an HA daemon has updated the watchdog in the last 10 s before it expired.
func IsNearMiss(e journal.Entry) bool { return isFromWatchdog(e, "updated before expiring") }

// The summary of a kill by the kernel has the cgroup and the name of the process. A VM is in /qemu.slice/VMID.scope. A container
// ends only with its first process.
var (
	killedVM        = lazyregexp.New(`^oom-kill:.*?,task_memcg=/qemu\.slice/(\d{1,9})\.scope(?:/[^,]*)?,task=kvm,`)
	killedContainer = lazyregexp.New(`^oom-kill:.*?,task_memcg=/lxc/(\d{1,9})/ns(?:/init\.scope)?,task=(?:systemd|init),`)
	scopeOfVM       = lazyregexp.New(`^(\d{1,9})\.scope$`)
)

// KilledGuest returns the guest that the kernel has killed for lack of memory.
func KilledGuest(e journal.Entry) (id pve.GuestID, killed bool) {
	if e.Kernel && strings.Count(e.Message, ",task_memcg=") == 1 { // a container chooses the names of its cgroups
		if found := killedVM.FindStringSubmatch(e.Message); found != nil {
			return pve.GuestIDOfKind(pve.KindVM, found[1]), true
		}
		if found := killedContainer.FindStringSubmatch(e.Message); found != nil {
			return pve.GuestIDOfKind(pve.KindContainer, found[1]), true
		}
	}
	// The kernel limits the rate of its summaries. systemd reports each kill in a unit.
	isOOMKill := isFromSystemd(e) && strings.Contains(e.Message, "killed by the OOM killer")
	if found := scopeOfVM.FindStringSubmatch(e.Unit); found != nil && isOOMKill {
		return pve.GuestIDOfKind(pve.KindVM, found[1]), true
	}
	return pve.GuestID{}, false
}
