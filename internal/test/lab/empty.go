package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// emptyNodes are three machines for the cluster, and a spare one.
const emptyNodes = 4

// EmptyTour returns the commands with which EmptyDemo ends its start, in their order. They are typed into Lab.Shell.
func EmptyTour() []TourStep {
	return []TourStep{
		{"export PVE_ROOT_PASSWORD=" + PVEPassword, ""},
		{"quorate provision init --accept-new-host-keys 10.77.0.1 10.77.0.2 10.77.0.3", "read the machines, write cluster.yaml"},
		{"quorate provision plan", "check the machines, show the changes"},
		{"quorate provision apply --yes", "build the cluster; takes some minutes"},
		{"quorate provision verify", "compare the cluster with the file"},
		{"quorate provision apply --yes", "a second run changes nothing"},
		{"quorate status", "look at the result"},
		{"corosync-quorumtool -s; ceph status", "ask the real daemons"},
	}
}

// EmptyDemo starts machines with a new, simulated installation of Proxmox VE, and writes a tour to out. What `quorate provision
// apply` creates on them is real. If the start fails, it removes the lab. The lab ends with this process (see Leave).
func EmptyDemo(ctx context.Context, o Options, out io.Writer) (*Lab, error) {
	o.Nodes, o.Bare, o.Ceph = emptyNodes, true, true
	l, err := Up(ctx, o)
	if err != nil {
		return nil, err
	}
	err = l.pveUp(ctx)
	if err == nil {
		_, err = io.WriteString(out, l.EmptyText())
	}
	if err != nil {
		return nil, errors.Join(err, l.Down(context.WithoutCancel(ctx)))
	}
	return l, nil
}

// EmptyText is what EmptyDemo prints when it is ready.
func (l *Lab) EmptyText() string {
	program := "bin/quorate-lab"
	if l.o.Dir != DefaultDir {
		program += " --dir " + l.o.Dir
	}
	var b strings.Builder
	fmt.Fprintf(&b, emptyIntro, PVEPassword, program)
	tour := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, step := range EmptyTour() {
		if step.Comment == "" {
			fmt.Fprintf(tour, "  %s\n", step.Command)
		} else {
			fmt.Fprintf(tour, "  %s\t# %s\n", step.Command, step.Comment)
		}
	}
	_ = tour.Flush() // a strings.Builder does not fail
	return b.String() + emptyOutro
}

const emptyIntro = `Three machines with a new installation of Proxmox VE run: pve1 to pve3, at 10.77.0.1 to 10.77.0.3. pve4 is a spare one.
Each has two empty disks, and a second network (10.77.1.N). There is no cluster yet. The password of root is %s

Simulated: Proxmox VE with its API, SSH, disks, network settings, packages, guests and HA.
           Exporters and the pager are only recorded as installed; "make demo" runs them.
Real:      quorate, and what it creates: corosync, and Ceph's monitors, managers, OSDs, pools and images.

Open a shell that reaches the machines:
  %s shell

Build the cluster in that shell:
`

const emptyOutro = `
Then change cluster.yaml and apply it again, or add the spare machine:
  quorate node add --accept-new-host-keys 10.77.0.4

To remove the demo, leave the shell with "exit", and run "make demo-down".
`
