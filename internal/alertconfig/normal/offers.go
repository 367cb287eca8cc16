package normal

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// MaxObjects limits the exceptions of one alert, its overrides, and the spare nodes. Each object makes an expression of the full set longer.
const MaxObjects = 100

// listIsFull is the Note in place of an edit that would pass MaxObjects.
const listIsFull = "The alerts file has no room for more objects of this alert. One item can name many: a tag of guests, or a node."

// Offered returns the warnings for which the page and the runbooks offer lines.
//
// Each reports a lasting state that an owner can choose, the file can name its object whole, and a worse state has another alert or
// passes the new threshold. An event, the effect of another fault, or a warning about the whole cluster does not belong here.
func Offered() []string {
	return []string{
		"CephPoolNearFull", "ContainerDiskNearFull", "ContainerMemoryLow", "DiskDamaged", "DiskFailing", "DiskHealthUnknown", "DiskWearOut",
		"GuestNotBackedUp", "HALRMDead", "NodeMemoryLow", "NodeNotBack", "NodeNotMonitored", "NodeServiceDown",
		"RAIDArrayDegraded", "StorageNearFull", "StorageUnavailable", "ThinPoolMetadataNearFull", "VMDiskNearFull", "ZFSPoolDegraded",
	}
}

// A Warning is one that the user may want to declare normal.
type Warning struct {
	Alert   string
	Objects []Object // only a shared storage, a pool of Ceph and a guest may lack their node
	Used    float64  // for an alert with a limit: the used share, from 0 to 1
	Full    float64  // the share above which another alert is critical; 0 if there is none
}

// An Offer is the advice for a Warning. The zero value is none.
type Offer struct {
	Edit
	Note string // a sentence about the critical limit; it can be the only advice
}

// Offer returns the change of the file that ends a warning for its objects, and for no other.
//
// A used share gets a threshold just above its value, so that the warning comes again if it grows.
func (s Settings) Offer(w Warning) Offer {
	if !slices.Contains(Offered(), w.Alert) || s.Mistake.Text != "" { // after a mistake, the lines of Layout are not those of the file
		return Offer{}
	}

	var selectors []Selector
	var items []string
	for _, o := range w.Objects {
		if one, isWhole := selectorOf(w.Alert, o); isWhole && !s.Excuses(w.Alert, o) {
			selectors = append(selectors, one)
			items = append(items, quoteItem(one.item()))
		}
	}

	switch _, hasLimit := LimitOf(w.Alert); {
	case selectors == nil:
		return Offer{}
	case hasLimit:
		return s.offerThreshold(w, selectors[0])
	case w.Alert == "NodeNotBack":
		return Offer{Edit: s.Layout.add([]string{"spareNodes"}, items)}
	case len(s.Alerts[w.Alert].Except)+len(items) > MaxObjects:
		return Offer{Note: listIsFull}
	}
	return Offer{Edit: s.Layout.add([]string{"alerts", w.Alert, "except", string(selectors[0].Kind)}, items)}
}

// selectorOf returns the selector that names only one object of an alert. The second result is false if there is none.
func selectorOf(alert string, o Object) (Selector, bool) {
	kind := KindsOf(alert)[0]
	one := Selector{Kind: kind, Name: o.NameAs(kind)}
	if kind == MountPoints {
		one.Guest = o.NameAs(Guests)
	}
	if kind.CanBeOnNode() && Nodes.LabelIn(alert) != "" {
		one.Node = o.Node
		if o.Node == "" && kind != Storages {
			return one, false
		}
	}

	read, isValid := ParseSelector(kind, one.item())
	return one, isValid && read == one
}

var plainItem = lazyregexp.New(`^[\w/][\w./ -]*$`)

func quoteItem(item string) string {
	if plainItem.MatchString(item) && !slices.Contains([]string{"null", "Null", "NULL"}, item) {
		return item
	}
	return strconv.Quote(item)
}

func (s Settings) offerThreshold(w Warning, one Selector) (offer Offer) {
	if !s.IsPassed(w.Alert, w.Objects[0], w.Used) { // only its alert is left
		return offer
	}

	threshold, fits := nextThreshold(w)
	if w.Full > 0 {
		offer.Note = fmt.Sprintf("Above %.3g %% it counts as full, which is critical. That leaves %.2g %%.", 100*w.Full, 100*(w.Full-w.Used))
	}
	if !fits {
		offer.Note = strings.TrimSpace(offer.Note + " No higher threshold would warn in time.")
		return offer
	}

	// The first override that matches counts. So the new one goes first, unless that is for this object alone.
	number := strconv.FormatFloat(threshold, 'f', -1, 64)
	overrides := s.Alerts[w.Alert].Overrides
	first := slices.IndexFunc(overrides, func(o Override) bool { return s.selects(o.Objects, w.Objects[0]) })
	if first >= 0 && len(overrides[first].Objects) == 1 && overrides[first].Objects[0].String() == one.String() {
		offer.Edit = s.Layout.setThreshold(w.Alert, first, number)
		return offer
	}

	count := 0
	for _, o := range overrides {
		count += len(o.Objects)
	}
	if count >= MaxObjects {
		return Offer{Note: listIsFull}
	}

	item := fmt.Sprintf("{%s: [%s], threshold: %s}", one.Kind, quoteItem(one.item()), number)
	offer.Edit = s.Layout.add([]string{"alerts", w.Alert, "overrides"}, []string{item})
	return offer
}

// nextThreshold returns a threshold in percent that is a little above the used share, and at most halfway to the critical one. The
// second result is false if no warning fits between them.
func nextThreshold(w Warning) (float64, bool) {
	const margin = 3
	full := 100.0
	switch {
	case w.Alert == "DiskWearOut": // an SSD works beyond its rated endurance, and counts up to 255 %
		full = 255
	case w.Full > 0:
		full = math.Round(1000*w.Full) / 10
	}

	used := math.Round(100 * w.Used)
	threshold := min(used+margin, math.Floor(used+full)/2)
	return threshold, threshold > 100*w.Used && threshold < full
}
