package acceptance

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// The releases of Debian.
const (
	debian12 = "bookworm"
	debian13 = "trixie"
)

// The network of a connectSite. It exists only in the namespaces of the test.
const (
	monitorAddress = "192.0.2.7"
	ntfyAddress    = "192.0.2.80"
	otherAddress   = "192.0.2.90" // of the user's own services
	nodeAddress    = "192.0.2.1%d"
)

const (
	rootPassword = "root's secret 8f3a"
	ntfyTopic    = "k7Qw2xVb9LmZ"
)

// A connectSite is a newly installed Debian in a network with a simulated cluster, a mock of ntfy.sh, and the user's phone.
type connectSite struct {
	booted
	lan     string // the process that holds the network namespace of all but the Debian machine
	rootKey ssh.PublicKey
	cluster *pvesim.Cluster
	ntfy    *chat
}

// newConnectSite boots the machine. Root has a clone in /root/quorate, Go, and a built program in /program. Its key /root/key is
// accepted by the nodes, and SSH does not use it by default.
func newConnectSite(t *testing.T, release string) *connectSite {
	t.Helper()
	lab.Need(t, false)
	source, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}

	s := &connectSite{}
	s.booted = bootWith(t, surviveReboots, outputOf(t, source+"/.ci/new-debian", release), "monitor", exec.Command,
		"--private-network", "--resolv-conf=off", "--timezone=off",
		"--bind-ro="+source+":/root/quorate",
		"--bind-ro="+program(t)+":/program",
		"--bind-ro="+outputOf(t, "go", "env", "GOROOT")+":/usr/local/go",
		"--bind-ro="+outputOf(t, "go", "env", "GOMODCACHE")+":/root/go/pkg/mod",
		"--bind="+outputOf(t, "go", "env", "GOCACHE")+":/root/.cache/go-build")
	s.logJournalOnFailure(t)
	s.plugIn(t)
	s.startCluster(t)
	s.startNtfy(t)
	return s
}

// outputOf runs a program on the machine of the test.
func outputOf(t *testing.T, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	return strings.TrimSpace(string(out))
}

// plugIn connects the machine to a new network, which has no route to any other.
func (s *connectSite) plugIn(t *testing.T) {
	t.Helper()
	holder := exec.Command("unshare", "--net", "sh", "-c", "echo; exec cat") // ends with its input, also if the test is killed
	input, inputErr := holder.StdinPipe()
	started, outputErr := holder.StdoutPipe()
	if inputErr != nil || outputErr != nil {
		t.Fatal(inputErr, outputErr)
	}
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = input.Close()
		_ = holder.Wait()
	})
	if _, err := started.Read(make([]byte, 1)); err != nil {
		t.Fatal("no network namespace: ", err)
	}
	s.lan = strconv.Itoa(holder.Process.Pid)

	hosts := fmt.Sprintf("127.0.0.1 localhost\n::1 localhost\n127.0.1.1 monitor\n%s ntfy.sh\n", ntfyAddress)
	for node := 1; node <= 3; node++ {
		hosts += fmt.Sprintf(nodeAddress+" pve%[1]d\n", node)
	}
	s.do(t, nodes.WriteFile("/etc/hosts", "0644", []byte(hosts)))
	s.addCable(t)
}

// reboot restarts the machine. Its network comes after its services.
func (s *connectSite) reboot(t *testing.T) {
	t.Helper()
	_ = s.rootCommand(t.Context(), "systemctl", "reboot").Run() // the reboot can kill it
	s.leader = s.awaitBoot(t, s.leader)
	s.addCable(t)
}

// addCable gives the machine and the others their addresses.
func (s *connectSite) addCable(t *testing.T) {
	t.Helper()
	addresses := []string{otherAddress, ntfyAddress}
	for node := 1; node <= 3; node++ {
		addresses = append(addresses, fmt.Sprintf(nodeAddress, node))
	}

	// The kernel removes the cable of the last boot only after a while.
	script := "ip link set lo up; ip link delete lan 2>/dev/null || true; ip link add lan up type veth peer name eth0 netns " + s.leader
	for _, address := range addresses {
		script += "; ip address add " + address + "/24 dev lan"
	}
	outputOf(t, "nsenter", "--target", s.lan, "--net", "sh", "-ec", script)
	s.sh(t, "ip address add "+monitorAddress+"/24 dev eth0; ip link set eth0 up; : >/etc/resolv.conf")
}

// startCluster makes root's key, and the cluster home.
func (s *connectSite) startCluster(t *testing.T) {
	t.Helper()
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(s.sh(t, "ssh-keygen -q -t ed25519 -N '' -f /root/key; cat /root/key.pub")))
	if err != nil {
		t.Fatal(err)
	}

	s.rootKey = key
	s.cluster = s.simulateCluster(t, "home", nodeAddress, 0)
}

// simulateCluster simulates three nodes with Ceph. vm:102 and vm:105 run on pve3. address has %d for the number of a node.
func (s *connectSite) simulateCluster(t *testing.T, name, address string, seed uint64) *pvesim.Cluster {
	t.Helper()
	const past = 20 * time.Minute // in which the cluster settles
	o := pvesim.Options{
		Nodes:        3,
		ClusterName:  name,
		Seed:         seed,
		Start:        time.Now().Add(-past),
		RootPassword: rootPassword,
		RootKey:      s.rootKey,
		Listen: func(node int) (net.Listener, error) {
			return lab.ListenBeside(s.lan, "tcp4", fmt.Sprintf(address+":8006", node))
		},
		ListenSSH: func(node int) (net.Listener, error) {
			return lab.ListenBeside(s.lan, "tcp4", fmt.Sprintf(address+":22", node))
		},
	}
	for node := 1; node <= o.Nodes; node++ {
		o.Addresses = append(o.Addresses, net.ParseIP(fmt.Sprintf(address, node)))
	}

	c, _ := simulateProxmox(t, o, 6, func(guest int) bool { return guest == 2 })
	if err := c.SpreadCeph(2); err != nil {
		t.Fatal(err)
	}
	if err := c.ServeSSH(); err != nil {
		t.Fatal(err)
	}
	c.Advance(past)
	return c
}

// startNtfy serves https://ntfy.sh with a certificate that only the machine trusts.
func (s *connectSite) startNtfy(t *testing.T) {
	t.Helper()
	pair := []byte(s.sh(t, `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ntfy.sh -addext subjectAltName=DNS:ntfy.sh \
	-keyout /dev/shm/ntfy.key -out /etc/ssl/certs/ntfy.pem
cat /dev/shm/ntfy.key /etc/ssl/certs/ntfy.pem`))
	certificate, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		t.Fatal(err)
	}

	s.ntfy = &chat{name: "ntfy"}
	mux := http.NewServeMux()
	mux.Handle("POST /"+ntfyTopic, s.ntfy.handler(t, `{"id": "a"}`, showInNtfy))
	serveUntilTheEnd(t, tls.NewListener(s.listen(t, ntfyAddress+":443"), &tls.Config{Certificates: []tls.Certificate{certificate}}), mux)
}

// listen opens a port of another machine in the network.
func (s *connectSite) listen(t *testing.T, address string) net.Listener {
	t.Helper()
	listener, err := lab.ListenBeside(s.lan, "tcp4", address)
	if err != nil {
		t.Fatal(err)
	}
	return listener
}

func serveUntilTheEnd(t *testing.T, listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: patience}
	go func() { _ = server.Serve(listener) }() // ends with Close
	t.Cleanup(func() { _ = server.Close() })
}

// clientBeside returns a client in the network namespace of a process.
func clientBeside(pid string, trust *tls.Config) *http.Client {
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   trust,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return lab.DialBeside(ctx, pid, network, address)
		},
	}}
}

// readmeCommands returns the commands with which the README starts to monitor a cluster. As it says, they have another topic.
func readmeCommands(t *testing.T) []string {
	t.Helper()
	commands := manualLines(t, "../README.md", "Monitor your cluster with a token")
	for i, command := range commands {
		commands[i] = strings.ReplaceAll(command, "TOPIC", ntfyTopic)
	}
	return commands
}

// rootCommand prepares a program on the machine, with the environment of root after a login, in the clone.
func (s *connectSite) rootCommand(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"--target", s.leader, "--all", "--", "env", "--chdir=/root/quorate"}, argv...)...)
	cmd.Env = []string{
		"HOME=/root",
		"USER=root",
		"SHELL=/bin/bash",
		"LANG=C.UTF-8",
		"TERM=xterm",
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/go/bin",
	}
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

// logJournalOnFailure adds the logs of the services to the output of a failed test.
func (s *connectSite) logJournalOnFailure(t *testing.T) {
	t.Cleanup(func() {
		if t.Failed() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			out, err := s.rootCommand(ctx, "journalctl", "--no-pager", "--lines=60", "--unit=quorate*", "--unit=prometheus*").CombinedOutput()
			t.Logf("the journal (%v):\n%s", err, out)
		}
	})
}
