package dashboards

import (
	"fmt"
	"strings"
)

// guestLegend names a series with the labels id and name. guestRenames turn it into vm:100 (mail), as in all other output of Quorate.
const guestLegend = "{{id}} ({{name}})"

// renameOptions are the options of Grafana's transformation renameByRegex.
type renameOptions struct {
	Regex   string `json:"regex"`
	Pattern string `json:"renamePattern"`
}

func guestRenames() []renameOptions {
	return []renameOptions{
		{`qemu.(.*)`, "vm:$1"},
		{`lxc.(.*)`, "ct:$1"},
		{`(.*) \(\)(.*)`, "$1$2"}, // without a name
	}
}

// guestNames has one series for each guest, with the label name. Proxmox VE forgets the names on a lost node after 5 minutes, so those come
// from quorate_guest_lost_info.
const guestNames = `topk by (cluster, id) (1, pve_guest_info{CLUSTER, name!=""} or quorate_guest_lost_info{CLUSTER, name!=""})`

// named adds the label name to series with the label id, from the same metrics as guestNames. It drops a guest whose name is unknown, so a
// table uses it in a further column.
const named = ` * on (cluster, id) group_left (name) topk by (cluster, id) (1, pve_guest_info{name!=""} or quorate_guest_lost_info{name!=""})`

// ifOneCluster returns a filter to append to series that have the value 1. It compares that 1 with the number of clusters in expr. So it
// keeps the series if expr has exactly one cluster, and drops them otherwise.
func ifOneCluster(expr string) string { return ` == scalar(count(group by (cluster) (` + expr + `)))` }

// guestMenu returns the menu "Guest", whose values are IDs. It lists the guests that the selector matches at the start or at the end of the
// time range. It does not search the time between, because that is too slow for a long range. With several clusters, the menu shows no
// names, because one ID can then stand for a different guest in each cluster.
func guestMenu(selector string) Variable {
	ids := `group by (cluster, id) (` + selector + ` or ` + selector + ` offset $__range)`
	entries := guestNames + ifOneCluster(ids) + ` and on (cluster, id) ` + ids + ` or on (cluster, id) ` + ids
	query := `query_result(group by (cluster, id, what) (` + namingGuests(entries) + `))`
	return Variable{
		Name: "guest", Label: "Guest",
		Query: strings.Join(strings.Fields(query), " "), // Grafana accepts only one line
		Regex: `/id="(?<value>[^"]+)|what="(?<text>[^"]+)/g`,
	}
}

// namingGuests sets the label "what" of a guest's series to a text such as vm:100 (mail), as in all other output of Quorate. Without the
// label "name", the text is only vm:100. Series that are not about a guest keep their label "what".
func namingGuests(expr string) string {
	// PromQL has no conditions on labels, so join the three labels to ID;NAME;WHAT and match that text. The first pattern that matches
	// replaces it. The later patterns need two semicolons, so they leave the result alone.
	expr = `label_join(` + expr + `, "what", ";", "id", "name", "what")`
	for _, r := range []struct{ from, to string }{
		{`qemu/([^;]+);(VM [1-9][0-9][0-9]+)?;.*`, "vm:$1"}, // Proxmox VE calls a guest without a name "VM 100" or "CT100"
		{`lxc/([^;]+);(CT[1-9][0-9][0-9]+)?;.*`, "ct:$1"},
		{`qemu/([^;]+);([^;]+);.*`, "vm:$1 ($2)"},
		{`lxc/([^;]+);([^;]+);.*`, "ct:$1 ($2)"},
		{`[^;]*;[^;]*;(.*)`, "$1"},
	} {
		expr = fmt.Sprintf("label_replace(%s,\n"+`  "what", %q, "what", %q)`, expr, r.to, r.from)
	}
	return expr
}

// guestKeys returns the keys of a table with a row for each guest, followed by more.
func guestKeys(more ...Key) []Key {
	return append([]Key{{Label: "id", Title: "Guest", guest: true}, {Label: "name", Title: "Name"}}, more...)
}
