package check

import (
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/metricname"
)

// cephKey returns a failed item if the exporter's Ceph key has the old type aes, and Ceph warns of insecure client keys. A Ceph release
// that has no newer key type does not warn, and the key is fine there.
func (m Machine) cephKey(s Scrape) []Item {
	if m.CephKey != cephconf.AES || s.By(metricname.CephHealthDetail, "name")[cephhealth.InsecureClientKey] != 1 {
		return nil
	}
	return []Item{{"key of the Ceph user", Failed, "has the insecure type aes", "quorate setup"}}
}
