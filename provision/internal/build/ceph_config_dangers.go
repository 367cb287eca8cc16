package build

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Most options of Ceph cannot be judged. A wrong value of the few in this file shows only when a daemon starts again, or has grown.

// acceptCephOption is the value of --accept for such an option.
const acceptCephOption = "ceph-option"

var (
	addressOption = regexp.MustCompile(`^((public|cluster)_(network|addr|bind_addr)|mon_host|ms_bind)`)
	memoryOption  = regexp.MustCompile(`^(osd_memory_target|mon_memory_target|mds_cache_memory_limit)$`)
)

// dangerOfOption returns why an option must not get a value, or "".
func dangerOfOption(o *op.Op, section, option, value string) (string, error) {
	option = strings.NewReplacer("-", "_", " ", "_").Replace(option) // Ceph accepts all three
	switch {
	case addressOption.MatchString(option):
		return "it changes the addresses of Ceph, so a daemon can be unreachable after its next start", nil
	case option == "auth_allow_insecure_global_id_reclaim" && sameValue(value, "false"): // Proxmox VE sets this for a new cluster
		return "", nil
	case strings.HasPrefix(option, "auth_"):
		return "it changes the authentication of Ceph, so daemons and guests can be locked out at their next start", nil
	case memoryOption.MatchString(option):
		return memoryDanger(o, section, option, value)
	}
	return "", nil
}

// memoryDanger names the first node whose daemons would take all its memory.
func memoryDanger(o *op.Op, section, option, value string) (string, error) {
	target, err := spec.ParseBytes(value)
	if err != nil {
		return "", nil // Ceph refuses what is no size
	}
	names := o.Spec.CephNodes()
	if _, host, isMask := strings.Cut(section, "/host:"); isMask {
		names = slices.DeleteFunc(names, func(name string) bool { return name != host })
	}
	kind, mask, _ := strings.Cut(section, "/")
	isForAllOSDs := option == "osd_memory_target" && (kind == "osd" || kind == "global") && !strings.HasPrefix(mask, "class:")

	dangers, err := op.OnNodes(o, names, func(o *op.Op, node string) ([]string, error) {
		daemons := 1
		if n, _ := o.Spec.Node(node); isForAllOSDs {
			daemons = spec.CountOSDs(n)
		}
		hardware, err := op.OfNode(o, node, nodes.ReadHardware)
		if err != nil || hardware.Memory <= 0 || int64(daemons)*int64(target) < hardware.Memory {
			return nil, err
		}
		return []string{fmt.Sprintf("%s would take all %d GiB of the memory of %s", human.Count(daemons, "daemon"), hardware.Memory>>30, node)}, nil
	})
	if len(dangers) == 0 {
		return "", err
	}
	return dangers[0], err
}
