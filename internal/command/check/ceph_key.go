package check

import (
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/metricname"
)

// cephKey reports a key of the exporter that Ceph calls insecure. A Ceph without the new type does not raise that check.
func (m Machine) cephKey(s Scrape) []Item {
	if m.CephKey != cephconf.AES || s.By(metricname.CephHealthDetail, "name")[cephhealth.InsecureClientKey] != 1 {
		return nil
	}
	return []Item{{"key of the Ceph user", Failed, "has the insecure type aes", "quorate setup"}}
}
