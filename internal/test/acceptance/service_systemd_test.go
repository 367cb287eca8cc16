package acceptance

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// unitFiles returns the files of an instance of quorate@.service as a user would fill them in, by their names.
func unitFiles(t *testing.T, site *tokenSite, address string) map[string]string {
	t.Helper()
	flags := site.withURLs(readExample(t, "systemd/flags"), "https://pve%d:8006")
	return map[string]string{
		"flags":  strings.Replace(flags, "=localhost:9921", "="+address, 1),
		"token":  site.token + "\n",
		"ca.pem": string(site.CAPEM()),
	}
}

func TestTheCommandOfTheUnitStartsTheExporter(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site := newTokenSite(t, pvesim.Options{Nodes: 3}, 6)
	unit := readExample(t, "systemd/quorate@.service")
	address := testkit.Address(t)

	credentials := t.TempDir()
	files := unitFiles(t, site, address)
	for _, found := range regexp.MustCompile(`(?m)^LoadCredential=(.*):(.*)$`).FindAllStringSubmatch(unit, -1) {
		writeBelow(t, filepath.Join(credentials, found[1]), files[filepath.Base(found[2])])
	}

	stateDir := t.TempDir()
	command := regexp.MustCompile(`(?m)^ExecStart=quorate (.*)$`).FindStringSubmatch(unit)
	if command == nil {
		t.Fatal("the unit does not start quorate")
	}
	arguments := strings.Fields(strings.ReplaceAll(command[1], "${STATE_DIRECTORY}", stateDir))
	startInDir(t, credentials, append([]string{program(t)}, arguments...))
	awaitClusterAndState(t, address, stateDir)
}

// A unitInstance is an instance of quorate@.service on a booted machine, with its simulated cluster.
type unitInstance struct {
	booted
	name, address string
	site          *tokenSite
}

// startInstance simulates a cluster on the loopback addresses 127.0.SUBNET.* of the machine, and starts its instance.
func (b booted) startInstance(t *testing.T, name, address string, subnet byte) unitInstance {
	t.Helper()
	o := pvesim.Options{Nodes: 3, ClusterName: name, Seed: uint64(subnet)}
	for node := range byte(3) {
		o.Addresses = append(o.Addresses, net.IPv4(127, 0, subnet, 1+node))
	}
	o.Listen = func(node int) (net.Listener, error) {
		return lab.ListenBeside(b.leader, "tcp4", o.Addresses[node-1].String()+":8006")
	}
	u := unitInstance{booted: b, name: name, address: address, site: newTokenSite(t, o, 6)}

	b.sh(t, "install -d -m 700 /etc/quorate/"+name)
	for file, text := range unitFiles(t, u.site, address) {
		b.do(t, nodes.WriteFile("/etc/quorate/"+name+"/"+file, "0600", []byte(text)))
	}
	b.sh(t, "systemctl enable --now quorate@"+name)
	return u
}

// await waits until the metrics of the instance have a line that matches a pattern.
func (u unitInstance) await(t *testing.T, pattern string) {
	t.Helper()
	line := regexp.MustCompile("(?m)^" + pattern + "$")
	polling.Until(t, u.name+" to export "+pattern, func() bool { return line.MatchString(u.sh(t, "curl -sS http://"+u.address+"/metrics")) })
}

// user returns the ID of the user of the instance. It fails unless that has one process without rights, and without the token.
func (u unitInstance) user(t *testing.T) string {
	t.Helper()
	processes := strings.Fields(u.sh(t, "cat /sys/fs/cgroup$(systemctl show -P ControlGroup quorate@"+u.name+")/cgroup.procs"))
	if len(processes) != 1 {
		t.Fatalf("%s has the processes %v, want one", u.name, processes)
	}

	status := u.sh(t, "cat /proc/"+processes[0]+"/status")
	id := regexp.MustCompile(`(?s)\nUid:\t([1-9]\d*)\t.*\nCapBnd:\t0+\n`).FindStringSubmatch(status)
	if id == nil {
		t.Fatalf("%s runs as root, or can get capabilities:\n%s", u.name, status)
	}

	_, secret, _ := strings.Cut(u.site.token, "=")
	visible := u.sh(t, fmt.Sprintf("ps -eww -o args; cat /proc/%s/environ; systemctl show quorate@%s; journalctl", processes[0], u.name))
	if strings.Contains(visible, secret) {
		t.Errorf("the token of %s is in an argument list, in its environment or in the journal", u.name)
	}
	return id[1]
}

func TestLabSystemdRunsAnExporterForEachCluster(t *testing.T) {
	testkit.ReleaseOnly(t)
	source, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	b := bootMachine(t, "monitor", exec.Command, "--private-network", "--bind-ro="+source+":/source", "--bind-ro="+program(t)+":/program")
	b.sh(t, "rm -rf /etc/quorate; make -C /source install PROGRAM=/program")

	first := b.startInstance(t, "pve", "localhost:9921", 1)
	second := b.startInstance(t, "lab", "localhost:9931", 2)
	first.await(t, `pve_cluster_info\{.*id="cluster/pve".*\} 1`)
	second.await(t, `pve_cluster_info\{.*id="cluster/lab".*\} 1`)
	if first.user(t) == second.user(t) {
		t.Error("both instances have the same user")
	}

	// The exit code is ignored, because no Prometheus scrapes the instances.
	report := b.sh(t, "quorate check || true")
	for _, name := range []string{"pve", "lab"} {
		if !strings.Contains(report, "runs with the files in /etc/quorate/"+name) || !strings.Contains(report, "node pve1 of "+name+", quorum") {
			t.Errorf("a plain check does not read the cluster of quorate@%s:\n%s", name, report)
		}
	}

	// The sandbox lets the exporter save a lost node, and it reports the same after a restart.
	const lostGuests = `quorate_node_lost_guests\{node="pve3"\} 2`
	if err := first.site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	first.await(t, lostGuests)
	b.sh(t, "systemctl restart 'quorate@*'; test -n \"$(find /var/lib/quorate@pve/ -type f -size +0)\"")
	first.await(t, lostGuests)
	second.await(t, `quorate_remote_node_up\{node="pve3"\} 1`)

	// The new token has no rights at first, which shows that the exporter uses it.
	second.site.token = second.site.pveum(t, "pveum user token add monitor@pve new --privsep 1")
	b.do(t, nodes.WriteFile("/etc/quorate/lab/token", "0600", []byte(second.site.token)))
	b.sh(t, "systemctl restart quorate@lab")
	second.await(t, `quorate_source_up\{source="pve"\} 0`)
	if err := second.site.Grant("/", "monitor@pve!new", "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	second.await(t, `quorate_source_up\{source="pve"\} 1`)
	second.user(t)

	// With certificates of a public CA, there is no ca.pem.
	b.sh(t, `cd /etc/quorate/lab
mv ca.pem /usr/local/share/ca-certificates/public.crt && chmod 644 /usr/local/share/ca-certificates/public.crt && update-ca-certificates
sed -i /^--pve.ca-file/d flags
systemctl restart quorate@lab`)
	second.await(t, `quorate_remote_up 1`)
}
