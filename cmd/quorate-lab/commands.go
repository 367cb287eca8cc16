package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/lab"
)

func (p *program) labCommands(app *kingpin.Application) {
	var o lab.Options
	up := app.Command("up", "Start a lab. Returns when the cluster has quorum and Ceph is healthy.")
	up.Flag("nodes", "Number of nodes, 1 to 20.").Default("3").IntVar(&o.Nodes)
	up.Flag("qdevice", "Add a quorum device.").BoolVar(&o.QDevice)
	up.Flag("ceph", "Add Ceph.").BoolVar(&o.Ceph)
	up.Flag("ceph-pgs", "Placement groups of the rbd pool (0: a small default).").IntVar(&o.CephPGs)
	up.Flag("pve", "Add a simulated Proxmox VE: API, /etc/pve, guests and HA.").BoolVar(&o.PVE)
	up.Flag("pve-version", "Release of the simulated Proxmox VE.").Default("9.3").EnumVar(&o.PVEVersion, "8.4", "9.2", "9.3")
	haPaceFlag(up, &o)

	p.add(up, func(ctx context.Context) error {
		began := time.Now()
		o.Dir, o.Log = p.dir, p.log()
		o.PVESSH, o.Operable = o.PVE, o.PVE
		l, err := lab.Up(ctx, o)
		if err != nil {
			return err
		}

		until, err := l.Leave()
		if err != nil {
			return errors.Join(err, l.Down(context.WithoutCancel(ctx)))
		}

		fmt.Printf("%d nodes up in %s after %s. %s\n", len(l.Nodes()), l.Dir(), time.Since(began).Round(100*time.Millisecond), until)
		return nil
	})

	p.demo(app)
	p.messages(app)
	p.waitForFailover(app)

	p.add(app.Command("down", "Remove the lab: end its processes and delete its directory."), func(ctx context.Context) error {
		return lab.Remove(ctx, p.dir, p.log())
	})

	p.inLab(app.Command("status", "Show the nodes, the health of Ceph and the active faults."), func(ctx context.Context, l *lab.Lab) error {
		fmt.Println(strings.Join(l.Status(ctx), "\n"))
		if l.IsDemo() {
			note(lab.DemoNote)
			note(l.DemoProblem())
		}
		return nil
	})

	execute := app.Command("exec", "Run a command on a node.")
	node := execute.Arg("node", "Node id.").Required().Int()
	argv := execute.Arg("command", "Command and its arguments.").Required().Strings()
	p.inLab(execute, func(ctx context.Context, l *lab.Lab) error {
		if err := l.IsOn(*node); err != nil {
			return err
		}
		if (*argv)[0] == "--" && len(*argv) > 1 {
			*argv = (*argv)[1:]
		}

		dir, err := os.Getwd()
		if err != nil {
			return err
		}
		if l.IsDemo() {
			if err := l.CheckDemoCommand(*node, *argv); err != nil {
				return err
			}
			note(lab.DemoNote)
			defer func() { note(l.DemoProblem()) }()
		}

		cmd := l.RootCommand(context.WithoutCancel(ctx), *node, append([]string{"env", "--chdir", dir}, *argv...)...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
		return runToEnd(cmd)
	})

	ceph := app.Command("ceph", "Run the ceph command as client.admin.")
	args := ceph.Arg("args", "Arguments of the command.").Strings()
	p.inLab(ceph, func(ctx context.Context, l *lab.Lab) error {
		out, err := l.CephCLI(ctx, *args...)
		fmt.Print(out)
		return err
	})

	exporter := app.Command("exporter", "Run an exporter on a node, and publish it on an address of this machine.")
	at := exporter.Arg("node", "Node id.").Required().Int()
	binary := exporter.Flag("binary", "Program of the exporter. It is started as BINARY serve --web.systemd-socket ARGS.").Required().ExistingFile()
	listen := exporter.Flag("listen", "Address on this machine, such as 127.0.0.1:19921.").Required().String()
	more := exporter.Arg("args", "More arguments of the exporter. Write flags after --.").Strings()
	p.inLab(exporter, func(ctx context.Context, l *lab.Lab) error {
		if err := l.Has(*at); err != nil {
			return err
		}
		return l.StartExporter(ctx, *at, *binary, *listen, *more...)
	})

	role := app.Command(lab.RoleCommand, "Be a daemon of a lab.").Hidden()
	roleArgs := role.Arg("args", "As the lab gives them.").Strings()
	p.add(role, func(ctx context.Context) error { return lab.PlayRole(ctx, *roleArgs) })
}

// runToEnd lets a command decide what a signal does, so that it can clean up. It passes SIGTERM on. The terminal sends Ctrl-C to both
// processes, and a second one would keep quorate from cleaning up.
func runToEnd(cmd *exec.Cmd) error {
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	defer signal.Stop(terminated)
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case s := <-terminated:
			_ = cmd.Process.Signal(s) // it may have ended
		case err := <-ended:
			return err
		}
	}
}

func haPaceFlag(c *kingpin.CmdClause, o *lab.Options) {
	c.Flag("ha-pace", "Let the HA manager work so many times faster than the real one, up to 10. Drills and operations then take less time.").Default("1").IntVar(&o.HAPace)
}

func (p *program) faultCommands(app *kingpin.Application) {
	p.add(app.Command("faults", "List the available faults."), func(context.Context) error {
		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		for _, f := range lab.Faults() {
			fmt.Fprintf(w, "%s\t%s\n", strings.TrimSpace(f.Name+" "+f.Args), f.Help)
		}
		return w.Flush()
	})

	fault := app.Command("fault", "Make a fault. `quorate-lab faults` lists them.")
	name := fault.Arg("name", "Name of the fault.").Required().String()
	args := fault.Arg("args", "Arguments of the fault.").Strings()
	p.inLab(fault, func(ctx context.Context, l *lab.Lab) error {
		if err := l.Inject(ctx, *name, *args...); err != nil {
			return err
		}
		if i := incidents.Named(*name); i.Name != "" && l.IsDemo() {
			fmt.Print(i.Expectation())
		}
		return nil
	})

	power := app.Command("power-on", "Switch nodes on that a command of quorate has switched off. Returns at once.")
	nodes := power.Arg("node", "Node ids; none: all.").Ints()
	p.inLab(power, func(ctx context.Context, l *lab.Lab) error { return l.PowerOn(ctx, *nodes...) })

	reinstall := app.Command("reinstall", "Install Proxmox VE again on the boot disk of a node, for `quorate node add`. Its OSDs keep their data.")
	fresh := reinstall.Arg("node", "Node id.").Required().Int()
	p.inLab(reinstall, func(ctx context.Context, l *lab.Lab) error {
		if err := l.Reinstall(ctx, *fresh); err != nil {
			return err
		}
		fmt.Printf("%s is a new machine. Add it on another node with: quorate node add %s\n",
			lab.NodeName(*fresh), l.Addr(*fresh, lab.Link0))
		return nil
	})

	heal := app.Command("heal", "Repair faults, and what commands of quorate have left. Returns when the lab is healthy again.")
	names := heal.Arg("fault", `Names of faults, or one with its arguments in quotes; none: all.`).Strings()
	p.inLab(heal, func(ctx context.Context, l *lab.Lab) error { return l.Heal(ctx, *names...) })
}
