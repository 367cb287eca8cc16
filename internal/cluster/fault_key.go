package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/alertlabels"
)

// A FaultKey identifies a fault within a cluster. Alerts and series with equal keys are about the same fault, whatever their other labels
// are.
type FaultKey struct {
	Code   Code
	Node   string
	Object string // the guest, daemon, disk, port or other object; "" for the whole node or cluster
}

// Key returns the key of the alert's fault.
func (a Alert) Key() FaultKey {
	return FaultKey{Code: a.Code, Node: a.Node, Object: JoinObject(a.Guest.ID, a.Daemon, a.Object)}
}

// AlertOf returns the fields of an Alert that follow from its labels. It also accepts the labels of a series of quorate:problem:since.
func AlertOf[Name, Value ~string](labels map[Name]Value) Alert {
	label := func(name string) string { return string(labels[Name(name)]) }
	a := Alert{
		Code:     Code(label("alertname")),
		Severity: Severity(label("severity")),
		Node:     label("node"),
		Daemon:   label("ceph_daemon"),
		Detail:   cmp.Or(label("storage"), label("pool")),
		Network:  label("network"),
		DiskUse:  label("use"),
	}

	a.Object = objectOf(a.Code, label)
	if a.Code == CephHealthWarning || a.Code == CephHealthError || a.Code == ReplicationFailed {
		a.Detail = a.Object
	}

	id := label("id")
	if vmid := label("vmid"); vmid != "" {
		id = pve.GuestIDOfKind(pve.KindVM, vmid).Label()
	}
	if guest, _ := pve.ParseGuestID(id); guest.Kind != "" {
		a.Guest = Guest{ID: guest.String(), Name: label("name")}
	}
	return a
}

// objectOf returns Alert.Object. label returns the value of a label. The rule quorate:problem:cause must keep each label that is read here.
//
// The source of each alert lists its labels, because a user's Prometheus can add an external label such as "source" to all its alerts.
func objectOf(code Code, label func(name string) string) string {
	if code == AlertsNotDelivered { // the pager's own alert is not in alerts/source
		return label("to") + " (" + label("kind") + ")"
	}

	var names []string
	for _, alternatives := range alertlabels.Object(string(code)) {
		name := ""
		for alternative := range strings.SplitSeq(alternatives, "|") {
			name = cmp.Or(name, label(alternative))
		}
		names = append(names, name)
	}
	return JoinObject(names...)
}

// Object returns the name of the disk in Alert.Object. It prefers the serial number, because names such as sda can change at each boot.
func (d Disk) Object() string { return cmp.Or(d.Serial, d.Device) }

// JoinObject returns an object that has several names, such as a disk and a kind of error. It omits empty names.
func JoinObject(names ...string) string {
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == "" }), " ")
}
