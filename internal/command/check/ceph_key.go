package check

import (
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// cephKey reports a key of the exporter that Ceph calls insecure. A Ceph without the new type does not raise that check.
func (m Machine) cephKey(s Scrape) []Item {
	if m.CephKey != cephconf.AES || s.By("ceph_health_detail", "name")[cephhealth.InsecureClientKey] != 1 {
		return nil
	}
	return []Item{{"key of the Ceph user", Failed, "has the insecure type aes", "quorate setup"}}
}
