package lab

import (
	"fmt"
	"strings"
	"text/tabwriter"
)

// DemoNote says in one line what the demo simulates.
const DemoNote = "Proxmox VE and its guests are simulated; corosync, Ceph, the VMs 110 and 111 and Quorate are real"

// A TourStep is a command that the demo proposes. It is typed in the checkout.
type TourStep struct{ Command, Comment string }

// Tour returns the commands with which the demo ends its start.
func Tour() []TourStep {
	return []TourStep{
		{"bin/quorate-lab exec 1 quorate status", "is the cluster healthy, and can it lose a node?"},
		{"bin/quorate-lab fault node-down 3", "cut the power of pve3; watch the status page"},
		{"bin/quorate-lab messages --until 'Node pve3'", "read the message; it takes about a minute"},
		{"bin/quorate-lab wait-for-failover", "wait until HA has restarted guests of pve3; show the history"},
		{"bin/quorate-lab heal", "switch pve3 on again"},
	}
}

const demoSummary = `
The demo is a cluster after "quorate setup --no-secure" and "quorate pager install".
  Real:       corosync, Ceph, the VMs 110 and 111, and Quorate: 3 exporters and 3 pagers
  Simulated:  Proxmox VE with its HA manager and the other guests, systemd, and the mail server
docs/guides/demo.md has more to try. "make demo-down" removes the demo.
`

// demoText is what the demo prints when it is ready.
func (l *Lab) demoText(pages DemoPages) string {
	var b strings.Builder
	b.WriteString(demoSummary)
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nPages:")
	for i, address := range pages.Status {
		fmt.Fprintf(w, "  http://%s/\tstatus page of %s\n", address, NodeName(i+1))
	}
	fmt.Fprintf(w, "  http://%s/\tmessages of the pager\n", pages.Messages)
	fmt.Fprintf(w, "  http://%s/\tPrometheus of a pager\n", pages.Prometheus)
	fmt.Fprintln(w, "\nTour:")
	if l.o.Dir != DefaultDir {
		fmt.Fprintf(w, "  export QUORATE_LAB_DIR='%s'\n", strings.ReplaceAll(l.o.Dir, "'", `'\''`))
	}
	for _, s := range Tour() {
		fmt.Fprintf(w, "  %s\t# %s\n", s.Command, s.Comment)
	}
	_ = w.Flush() // a strings.Builder does not fail
	return b.String()
}
