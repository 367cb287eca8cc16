package collector

import "strings"

// omitOldStatuses removes the series that say that a guest or a storage of an offline node works. Proxmox VE repeats the last report of a
// lost node for five minutes. The state of the cluster is built before this, because it needs to know which guests ran there.
func (f MetricSet) omitOldStatuses() {
	offline := f.listedOffline()
	if len(offline) == 0 {
		return
	}

	isOld := map[string]bool{}
	for _, info := range []*Family{pveGuestInfo, pveStorageInfo} {
		for s := range f.Each(info.Name) {
			isOld[s.Label("id")] = offline[s.Label("node")]
		}
	}
	f.omit(pveUp, func(s Series) bool { return value(s.metric) == 1 && isOld[s.Label("id")] })
	f.omit(guestStatus, func(s Series) bool { return isOld[s.Label("id")] })
}

// listedOffline returns the nodes that Proxmox VE shows as offline.
func (f MetricSet) listedOffline() map[string]bool {
	offline := map[string]bool{}
	for s, up := range f.Each(pveUp.Name) {
		if up != 0 {
			continue
		}
		if name, isNode := strings.CutPrefix(s.Label("id"), "node/"); isNode {
			offline[name] = true
		}
	}
	return offline
}
