package main

import (
	"context"
	"fmt"
	"os"
	"text/tabwriter"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/lab"
)

func (p *program) vmCommands(vm *kingpin.CmdClause) {
	var o lab.VMOptions
	start := vm.Command("start", "Start a VM. Returns when the system in it runs.")
	node := start.Arg("node", "Node id.").Required().Int()
	start.Arg("id", "VMID, 100 or higher.").Required().IntVar(&o.ID)
	start.Flag("name", "Name of the VM.").StringVar(&o.Name)
	start.Flag("memory", "Memory in MiB.").Default("64").IntVar(&o.MemoryMiB)
	start.Flag("pages", "Pages of 4 KiB that the system in the VM uses.").Default("4096").IntVar(&o.WorkingSetPages)
	start.Flag("dirty", "Pages that the system writes each millisecond.").Default("0").IntVar(&o.DirtyPagesPerMs)
	start.Flag("local-disk", "Use a file as disk, also if the lab has Ceph.").BoolVar(&o.LocalDisk)
	p.inLab(start, func(ctx context.Context, l *lab.Lab) error { return l.StartVM(ctx, *node, o) })

	stop := vm.Command("stop", "Stop a VM. Its disk and configuration stay.")
	stopped := stop.Arg("id", "VMID.").Required().Int()
	p.inLab(stop, func(ctx context.Context, l *lab.Lab) error { return l.StopVM(ctx, *stopped) })

	dirty := vm.Command("dirty", "Change how many pages a running VM writes each millisecond.")
	writer := dirty.Arg("id", "VMID.").Required().Int()
	pages := dirty.Arg("pages", "Pages of 4 KiB, at most 255.").Required().Uint8()
	p.inLab(dirty, func(ctx context.Context, l *lab.Lab) error { return l.DirtyVM(ctx, *writer, *pages) })

	p.inLab(vm.Command("list", "List the VMs with their nodes and processes."), func(_ context.Context, l *lab.Lab) error {
		vms, err := l.VMs()
		if err != nil {
			return err
		}

		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		for _, v := range vms {
			fmt.Fprintf(w, "%d\t%s\t%s\tpid %d\t%d MiB\t%s\n", v.ID, v.Name, lab.NodeName(v.Node), l.VMPid(v.ID), v.MemoryMiB, v.Drive)
		}
		return w.Flush()
	})

	p.migrate(vm)
}

func (p *program) migrate(vm *kingpin.CmdClause) {
	c := vm.Command("migrate", "Migrate a VM live, as Proxmox VE does, and show the result.")
	id := c.Arg("id", "VMID.").Required().Int()
	to := c.Arg("node", "Node id.").Required().Int()
	var o lab.MigrateOptions
	bandwidth := c.Flag("bandwidth", "Limit in MiB per second (0: no limit).").Int64()
	refuse := c.Flag("refuse", "Make the migration fail at: storage, destination.").Enum("", string(lab.RefusedByStorage), string(lab.RefusedByDestination))
	c.Flag("downtime-limit", "Longest downtime that QEMU may plan.").Default("100ms").DurationVar(&o.DowntimeLimit)
	c.Flag("no-auto-converge", "Do not slow down a VM that writes faster than its memory is sent.").BoolVar(&o.NoAutoConverge)
	c.Flag("multifd", "Use several connections.").BoolVar(&o.Multifd)
	c.Flag("postcopy", "Start the VM on the destination before its memory has arrived.").BoolVar(&o.Postcopy)
	c.Flag("cancel-after", "Cancel the migration this long after the transfer started.").DurationVar(&o.CancelAfter)
	c.Flag("kill-destination-after", "Kill the destination this long after the transfer started.").DurationVar(&o.KillDestinationAfter)
	c.Flag("no-resume", "Leave the VM paused on the destination.").BoolVar(&o.NoResume)
	log := c.Flag("log", "Show the task log.").Bool()

	p.inLab(c, func(ctx context.Context, l *lab.Lab) error {
		o.Bandwidth, o.Refuse = *bandwidth<<20, lab.Refusal(*refuse)
		r, err := l.Migrate(ctx, *id, *to, o)
		if err != nil {
			return err
		}

		if *log {
			for _, line := range r.Log {
				fmt.Println(line)
			}
		}
		fmt.Println(r)
		return nil
	})
}
