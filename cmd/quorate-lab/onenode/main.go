// Command onenode plays Proxmox VE inside the machine of `make test-vm`: the API, /etc/pve, the task log, and commands such as pvesh.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	nodeAddress    = "192.0.2.11"
	commandAddress = "127.0.0.1:8007"
	commandTimeout = time.Minute
	writeInterval  = 5 * time.Second
)

func main() {
	log.Fatal(run())
}

func run() error {
	c, err := newCluster()
	if err != nil {
		return err
	}
	if err := errors.Join(writeLogin(c), writeFiles(c)); err != nil {
		return err
	}

	listener, err := net.Listen("tcp", commandAddress)
	if err != nil {
		return err
	}
	if _, err := daemon.SdNotify(false, daemon.SdNotifyReady); err != nil {
		return err
	}

	// All goroutines end with the process.
	go func() {
		for range time.Tick(writeInterval) {
			_ = writeFiles(c) // fails while a test breaks the root file system
		}
	}()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go serveCommand(c, conn)
	}
}

func newCluster() (*pvesim.Cluster, error) {
	conf, err := os.ReadFile("/etc/corosync/corosync.conf")
	if err != nil {
		return nil, err
	}
	if !strings.Contains(string(conf), nodeAddress) {
		return nil, errors.New("this program overwrites /etc/pve, and runs only in the machine of `make test-vm`")
	}

	c, err := pvesim.New(pvesim.Options{
		Nodes:     1,
		Seed:      1,
		Start:     time.Now().Add(-time.Minute),
		Addresses: []net.IP{net.ParseIP(nodeAddress)},
		Listen:    func(int) (net.Listener, error) { return net.Listen("tcp4", ":8006") },
		Guests:    []pvesim.Guest{{VMID: 100, Name: "db"}, {VMID: 101, Name: "web"}},
	})
	if err != nil {
		return nil, err
	}

	if exit, _, stderr := c.RunCommand(1, "pvesh create /cluster/config --clustername vm", ""); exit != 0 {
		return nil, fmt.Errorf("create the cluster: %s", stderr)
	}
	c.Advance(time.Since(c.Now()))
	c.SetCorosyncConf(string(conf))
	c.Start(context.Background())
	return c, nil
}

// writeLogin gives the exporter access to the API, and Quorate's commands access by SSH.
func writeLogin(c *pvesim.Cluster) error {
	const user = "quorate@pve"
	c.AddUser(user, "")
	token, err := c.AddToken(user, "exporter", false)
	if err != nil {
		return err
	}
	hostKeys, err := os.ReadFile("/root/.ssh/known_hosts")
	if err != nil {
		return err
	}

	return errors.Join(
		c.Grant("/", user, "PVEAuditor"),
		os.MkdirAll("/etc/pve/priv", 0o700),
		os.WriteFile("/etc/pve/priv/known_hosts", hostKeys, 0o600),
		os.WriteFile("/etc/quorate/pve-token", []byte(token+"\n"), 0o600),
		os.WriteFile("/etc/pve/pve-root-ca.pem", c.CAPEM(), 0o640),
	)
}

func writeFiles(c *pvesim.Cluster) error {
	return errors.Join(c.WriteEtcPVE(1, "/etc/pve"), c.WriteTaskFiles(1, "/var/log/pve/tasks"))
}

// serveCommand reads a command line, and replies with its exit status, output and error output. Each ends with a zero byte, so that bash
// can be the client. The line "kill VMID" reports that the process of a guest has ended.
func serveCommand(c *pvesim.Cluster, conn net.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(commandTimeout)) // if it fails, the read fails too
	line, err := bufio.NewReader(conn).ReadString(0)
	if err != nil {
		log.Print("read a command: ", err)
		return
	}

	var vmid int
	if _, err := fmt.Sscanf(line, "kill %d", &vmid); err == nil {
		c.KillGuest(vmid)
		return
	}
	exit, stdout, stderr := c.RunCommand(1, strings.TrimSuffix(line, "\x00"), "")
	fmt.Fprintf(conn, "%d\x00%s\x00%s\x00", exit, stdout, stderr)
}
