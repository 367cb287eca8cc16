package lab

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// Processes that run virtual machines report that to the simulated Proxmox VE. They send a pveCall over HTTP to a Unix
// socket in the lab's directory. When they get the reply, /etc/pve and the task lists are up to date.

type pveCall struct {
	VM       VMOptions
	Node     int // where the VM is or will be
	PID      int
	UPID     string
	Lines    []string
	Status   string
	DiskSize int64
	Command  string // for the shell of the node
	Stdin    []byte
}

type pveReply struct {
	UPID        string
	Interrupted bool // the task was stopped
	Error       string

	// The result of a command.
	Exit           int
	Stdout, Stderr string
}

func (l *Lab) pveSocket() string { return filepath.Join(l.NodeDir(0), "pve.sock") }

// serveControl answers calls until stop is called.
func (s *pveServer) serveControl(ctx context.Context) (stop func(), err error) {
	path := s.l.pveSocket()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", path)
	if err != nil {
		return nil, fmt.Errorf("control socket: %w", err)
	}
	server := &http.Server{Handler: http.HandlerFunc(s.control), ReadHeaderTimeout: 5 * time.Second}
	done := make(chan struct{})
	go func() { defer close(done); _ = server.Serve(listener) }()
	return func() { _ = server.Close(); <-done }, nil
}

func (s *pveServer) control(w http.ResponseWriter, r *http.Request) {
	var q pveCall
	var reply pveReply
	err := json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&q)
	name := strings.TrimPrefix(r.URL.Path, "/")
	if err == nil {
		switch name {
		case "guest":
			err = s.addGuest(q)
		case "process":
			err = s.c.SetGuestProcess(q.VM.ID, q.Node, q.PID)
		case "begin":
			reply.UPID, err = s.c.BeginMigration(q.VM.ID, q.Node, "root@pam")
		case "log":
			err = s.c.LogTask(q.UPID, q.Lines...)
		case "move":
			err = s.c.MoveGuest(q.VM.ID, q.Node)
		case "end":
			err = s.c.FinishTask(q.UPID, q.Status)
		case "start-all":
			err = s.startGuests()
		case "reinstall":
			err = s.reinstall(q.Node)
		case "journal":
			for _, line := range q.Lines {
				program, message, _ := strings.Cut(line, " ")
				s.c.Log(q.Node, pvesim.LogEntry{Program: program, Message: message})
			}
		case "boot":
			s.c.BeginBoot(q.Node)
		case "mend":
			s.c.FlushFirewall(q.Node)
		case "run":
			reply.Exit, reply.Stdout, reply.Stderr = s.c.RunCommand(q.Node, q.Command, string(q.Stdin))
		default:
			err = fmt.Errorf("unknown call %q", name)
		}
	}
	if err == nil && name != "log" && name != "process" && name != "run" {
		err = s.writeFiles()
	}
	if err != nil {
		reply.Interrupted, reply.Error = errors.Is(err, pvesim.ErrInterrupted), err.Error()
	}
	_ = json.NewEncoder(w).Encode(reply) // the caller notices an incomplete reply
}

// reinstall installs a node again that is off in the lab.
func (s *pveServer) reinstall(node int) error {
	s.following.Lock()
	defer s.following.Unlock()
	if err := errors.Join(s.c.SetNodeDown(node, true), s.c.Reinstall(node)); err != nil {
		return err
	}
	return s.machines.installProgram(node)
}

// addGuest makes the configuration of a VM if it has none.
func (s *pveServer) addGuest(q pveCall) error {
	switch at, _ := s.c.GuestNode(q.VM.ID); at {
	case NodeName(q.Node):
		return nil
	case "":
	default:
		return fmt.Errorf("guest %d has its configuration on %s", q.VM.ID, at)
	}
	storage := "shared"
	if s.l.o.Ceph {
		storage = cmp.Or(q.VM.Pool, cephRBDPool)
	}
	if q.VM.LocalDisk {
		storage = "local"
	}
	return s.c.AddVM(pvesim.Guest{VMID: q.VM.ID, Node: q.Node, Name: q.VM.Name, Cores: 1,
		MemoryBytes: int64(q.VM.MemoryMiB) << 20, DiskBytes: q.DiskSize, Storage: storage, Tags: "lab"})
}

// callPVE sends a call to the simulated Proxmox VE. In a lab without one it does nothing.
func (l *Lab) callPVE(ctx context.Context, name string, q pveCall) (reply pveReply, err error) {
	if !l.o.PVE {
		return reply, nil
	}
	body, err := json.Marshal(q)
	if err != nil {
		return reply, err
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://pve/"+name, bytes.NewReader(body))
	if err != nil {
		return reply, err
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", l.pveSocket())
	}}}
	response, err := client.Do(request)
	if err != nil {
		return reply, fmt.Errorf("simulated Proxmox VE: %s: %w", name, err)
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&reply)
	switch {
	case err != nil:
		return reply, fmt.Errorf("simulated Proxmox VE: %s: %w", name, err)
	case reply.Interrupted:
		return reply, pvesim.ErrInterrupted
	case reply.Error != "":
		return reply, errors.New(strings.TrimPrefix(reply.Error, "pvesim: "))
	}
	return reply, nil
}

// reportProcess reports the process of a VM to Proxmox VE.
func (l *Lab) reportProcess(ctx context.Context, vm VM) error {
	_, err := l.callPVE(ctx, "process", pveCall{VM: vm.VMOptions, Node: vm.Node, PID: l.Pid(vm.Node, vmDaemon(vm.ID))})
	return err
}
