package collector

import (
	"cmp"
	"encoding/json"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

const (
	// labelsOutlastFault is longer than a core alert about a guest goes on after its fault.
	labelsOutlastFault = 7 * time.Minute
	// labelsOutlastWarning is the same for a warning about a container, whose end is delayed by half an hour.
	labelsOutlastWarning = 35 * time.Minute
)

// An owner has the labels that say whose guest it is.
type owner struct {
	Name string `json:"name,omitempty"`
	Tags string `json:"tags,omitempty"`
	Pool string `json:"pool,omitempty"`
}

// Owners has the name, the tags and the resource pool of each guest. An alert would end and begin again if one of its labels changed, so
// a fault keeps those with which it began. The zero value is ready for use. It is safe for concurrent use.
type Owners struct {
	mu      sync.Mutex
	current map[int]owner          // by VMID, from the last scrape that listed the guests
	ofFault map[string]*faultOwner // by alert and VMID
	changes uint64
}

type faultOwner struct {
	owner
	until time.Time // zero after a restart
}

// observe takes the guests of a scrape. Without them or without quorum, a rule keeps its alert, so no labels expire.
func (o *Owners) observe(now time.Time, f MetricSet) {
	o.mu.Lock()
	defer o.mu.Unlock()

	pools := f.resourcePools()
	listed := make(map[int]owner, len(o.current))
	for s := range f.Each(pveGuestInfo.Name) {
		vmid := vmidOf(s)
		// Proxmox VE forgets the name of a guest whose node reports nothing.
		listed[vmid] = owner{Name: cmp.Or(s.Label("name"), o.current[vmid].Name), Tags: s.Label("tags"), Pool: pools[s.Label("id")]}
	}
	if len(listed) > 0 {
		o.current = listed
	}

	if _, includesGuests := f.By(collectorSuccess.Name, "collector")["pve"]; !includesGuests && len(listed) == 0 {
		return
	}
	isBlind := len(listed) == 0 || !f.Is(clusterQuorum.Name, 1)
	for key, kept := range o.ofFault {
		switch soonest := now.Add(labelsOutlastFault); {
		case kept.until.IsZero():
			kept.until = now.Add(labelsOutlastWarning)
		case isBlind && kept.until.Before(soonest):
			kept.until = soonest
		case now.After(kept.until):
			delete(o.ofFault, key)
			o.changes++
		}
	}
}

// object returns a guest with its current tags and pool.
func (o *Owners) object(vmid int) normal.Object {
	o.mu.Lock()
	defer o.mu.Unlock()
	return normal.Object{VMID: vmid, Tags: o.current[vmid].Tags, ResourcePool: o.current[vmid].Pool}
}

// labels returns the labels of a guest for an alert. name is the one in the series of the fault, or "".
func (o *Owners) labels(alert string, vmid int, name string, isFault bool, now time.Time) owner {
	o.mu.Lock()
	defer o.mu.Unlock()

	key := alert + " " + strconv.Itoa(vmid)
	kept := o.ofFault[key]
	if kept == nil {
		kept = &faultOwner{owner: o.current[vmid]}
		kept.Name = cmp.Or(name, kept.Name)
	}
	if !isFault {
		return kept.owner
	}

	kept.until = now.Add(labelsOutlastFault)
	if _, isWarningAboutUse := normal.LimitOf(alert); isWarningAboutUse {
		kept.until = now.Add(labelsOutlastWarning)
	}
	if o.ofFault[key] == nil {
		if o.ofFault == nil {
			o.ofFault = map[string]*faultOwner{}
		}
		o.ofFault[key] = kept
		o.changes++
	}
	return kept.owner
}

// savedOwners is the Memory of Owners.
type savedOwners struct {
	Version int              `json:"version"`
	Faults  map[string]owner `json:"faults,omitempty"`
}

// Changes returns a number that grows with each change of the Memory.
func (o *Owners) Changes() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.changes
}

// Memory returns the labels of the open faults, as JSON.
func (o *Owners) Memory() ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	saved := savedOwners{Version: 1, Faults: map[string]owner{}}
	for key, kept := range o.ofFault {
		saved.Faults[key] = kept.owner
	}
	return json.Marshal(saved)
}

// Restore continues from a saved Memory.
func (o *Owners) Restore(data []byte) error {
	var saved savedOwners
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.ofFault = map[string]*faultOwner{}
	for key, labels := range saved.Faults {
		o.ofFault[key] = &faultOwner{owner: labels}
	}
	return nil
}
