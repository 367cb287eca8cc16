// Command pbsdemo plays a cluster and its Proxmox Backup Server on loopback, until it is interrupted. It writes the flags of an exporter
// for that cluster into the directory that is its argument, and prints how to change the backups.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/pbssim"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const usage = `Start the exporter:   cd %[1]s && quorate serve @flags
Check it:             cd %[1]s && quorate check -- @flags
Its tokens for PBS:   %[1]s/pbs-tokens (empty so far)
Run a command:        curl %[2]s -d 'COMMAND'
  proxmox-backup-manager ...   as Quorate prints it
  backup|elsewhere VMID        a task saves the guest, to the namespace of the storage or to another one
  verify|corrupt|delete VMID   its newest backup
  prune VMID                   all but its newest backup
  reuse VMID                   a task has destroyed and created the guest
  off|on, offline|online       the server, and its datastore
`

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: pbsdemo DIR")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1])
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

const (
	nodes, guests = 3, 6
	firstVMID     = 100
)

type demo struct {
	cluster *pvesim.Cluster
	server  *pbssim.Server
}

func run(ctx context.Context, dir string) error {
	forServer, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	d := demo{server: pbssim.New(pbssim.V4, forServer)}
	defer d.server.Close()

	const age = time.Hour
	if d.cluster, err = pvesim.New(pvesim.Options{Nodes: nodes, ClusterName: "lab", Start: time.Now().Add(-age)}); err != nil {
		return err
	}
	defer d.cluster.Close()
	if err := errors.Join(d.fill(forServer.Addr().(*net.TCPAddr).Port), d.writeFiles(dir)); err != nil {
		return err
	}
	d.cluster.Advance(time.Since(d.cluster.Now()))
	for vmid := firstVMID; vmid < firstVMID+guests; vmid++ {
		d.save(vmid, "lab", age/2)
		d.server.SetNewest(group(vmid, "lab"), pbssim.Verified)
	}
	d.cluster.Start(ctx)

	forCommands, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	commands := &http.Server{Handler: d, ReadTimeout: time.Minute}
	context.AfterFunc(ctx, func() { _ = commands.Close() })
	fmt.Printf(usage, dir, forCommands.Addr())
	if err := commands.Serve(forCommands); ctx.Err() == nil {
		return err
	}
	return nil
}

// fill adds the storage, the guests, their job, and the backups of a month.
func (d demo) fill(port int) error {
	add := fmt.Sprintf("pvesh create /storage --storage pbs --type pbs --server 127.0.0.1 --port %d --datastore store1 --namespace lab "+
		"--username %s --fingerprint %s", port, pbssim.Owner, d.server.Fingerprint())
	if exit, _, stderr := d.cluster.RunCommand(1, add, ""); exit != 0 {
		return errors.New(stderr)
	}
	d.server.AddNamespace("store1", "lab")
	d.server.AddNamespace("store1", "other")

	var vmids []int
	for i, name := range [guests]string{"mail", "web", "db", "wiki", "files", "erp"} {
		vmid := firstVMID + i
		vmids = append(vmids, vmid)
		if err := d.cluster.AddVM(pvesim.Guest{VMID: vmid, Node: nodeOf(vmid), Name: name}); err != nil {
			return err
		}
		for day := 1; day < 30; day++ {
			d.server.Add(group(vmid, "lab"), pbssim.Snapshot{Time: time.Now().AddDate(0, 0, -day), State: pbssim.Verified})
		}
	}
	d.cluster.AddBackupJob("nightly", "02:00", "pbs", true, vmids...)
	return nil
}

func (d demo) writeFiles(dir string) error {
	d.cluster.AddUser("monitor@pve", "")
	token, err := d.cluster.AddToken("monitor@pve", "quorate", false)
	if err := errors.Join(err, d.cluster.Grant("/", "monitor@pve", "PVEAuditor"), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}

	flags := "--pve.token-file=token\n--pve.ca-file=ca.pem\n--pbs.token-file=pbs-tokens\n--state.dir=state\n"
	for i := 1; i <= nodes; i++ {
		flags += "--pve.url=https://" + d.cluster.Node(i).Addr() + "\n"
	}
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	return errors.Join(write("flags", flags), write("token", token+"\n"), write("ca.pem", string(d.cluster.CAPEM())), write("pbs-tokens", ""))
}

func nodeOf(vmid int) int { return vmid%nodes + 1 }

func group(vmid int, namespace string) pbssim.Group {
	return pbssim.Group{Datastore: "store1", Namespace: namespace, Type: "vm", ID: strconv.Itoa(vmid)}
}

// save adds a task that has saved a guest some time ago, and its backup.
func (d demo) save(vmid int, namespace string, ago time.Duration) {
	d.cluster.AddTask(nodeOf(vmid), "vzdump", strconv.Itoa(vmid), "root@pam", "OK", ago, time.Second,
		fmt.Sprintf("INFO: starting new backup job: vzdump %d --storage pbs", vmid),
		fmt.Sprintf("INFO: Starting Backup of VM %d (qemu)", vmid),
		fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:01)", vmid))
	d.server.Add(group(vmid, namespace), pbssim.Snapshot{Time: d.cluster.Now().Add(-ago)})
}

// ServeHTTP runs the command in the body of a request.
func (d demo) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	line, _ := io.ReadAll(io.LimitReader(r.Body, 1<<10)) // a part of a command is refused below
	out, err := d.do(string(line))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fmt.Fprint(w, out)
}

func (d demo) do(line string) (string, error) {
	verb, argument, _ := strings.Cut(strings.TrimSpace(line), " ")
	vmid, _ := strconv.Atoi(argument)
	own := group(vmid, "lab")

	switch {
	case verb == "proxmox-backup-manager":
		return d.server.Manager(line)
	case verb == "off", verb == "on":
		d.server.SetOff(verb == "off")
	case verb == "offline", verb == "online":
		d.server.SetOffline("store1", verb == "offline")
	case vmid < firstVMID || vmid >= firstVMID+guests:
		return "", fmt.Errorf("name a command, and a VMID from %d to %d", firstVMID, firstVMID+guests-1)
	case verb == "backup":
		d.save(vmid, "lab", time.Second)
	case verb == "elsewhere":
		d.save(vmid, "other", time.Second)
	case verb == "verify":
		d.server.SetNewest(own, pbssim.Verified)
	case verb == "corrupt":
		d.server.SetNewest(own, pbssim.Failed)
	case verb == "delete":
		d.server.Change(own, func(all []pbssim.Snapshot) []pbssim.Snapshot { return all[:max(len(all)-1, 0)] })
	case verb == "prune":
		d.server.KeepLast(own, 1)
	case verb == "reuse":
		d.cluster.AddTask(nodeOf(vmid), "qmdestroy", argument, "root@pam", "OK", time.Second, 0)
		d.cluster.AddTask(nodeOf(vmid), "qmcreate", argument, "root@pam", "OK", 0, 0)
	default:
		return "", errors.New("unknown command " + verb)
	}
	return "", nil
}
