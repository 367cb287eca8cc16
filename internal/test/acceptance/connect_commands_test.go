package acceptance

import (
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const asNobody = "setpriv --reuid=nobody --regid=nogroup --clear-groups "

// try runs a command without a terminal, and compares its output with patterns. The output ends with a line such as "exit 0".
func (s *connectSite) try(t *testing.T, command string, patterns ...string) error {
	t.Helper()
	out := s.sh(t, `cd /; export PATH=/usr/local/bin:$PATH
bash -c 'TIMEFORMAT="took %R s, CPU %U+%S s"; time `+command+`; echo "exit $?"' 2>&1 </dev/null`)
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s lacks %s:\n%s", command, pattern, out)
		}
	}
	t.Logf("\n# %s\n%s", command, out)
	return nil
}

func (s *connectSite) wantOutput(t *testing.T, command string, patterns ...string) {
	t.Helper()
	if err := s.try(t, command, patterns...); err != nil {
		t.Error(err)
	}
}

func (s *connectSite) awaitOutput(t *testing.T, command string, patterns ...string) {
	t.Helper()
	pagePolling.Eventually(t, func() error { return s.try(t, command, patterns...) })
}

// endSilences ends all silences.
func (s *connectSite) endSilences(t *testing.T) {
	t.Helper()
	s.wantOutput(t, `quorate silence end $(quorate silence list | tail -n +2 | cut -d" " -f1)`, "exit 0")
}

// wantCommandsWithoutFlags needs one healthy cluster.
func (s *connectSite) wantCommandsWithoutFlags(t *testing.T) {
	t.Helper()
	s.awaitOutput(t, "quorate status", "Cluster home: healthy", "exit 0")
	s.wantOutput(t, "quorate status -o json", `"cluster": ?"home"`, "exit 0")
	s.wantOutput(t, "quorate what-if pve3", "If pve3 fails: the cluster survives", `vm:102 \(guest2\) +starts on`, "exit 0")
	s.wantOutput(t, "quorate history", "no data", "exit 0")

	s.wantOutput(t, "quorate silence add --node pve2", "cluster=home, node pve2", "the absence of pve2", "exit 0")
	s.wantOutput(t, "quorate silence add --guest guest1 --alert GuestDown", `vm:101 \(guest1\)`, "exit 0")
	s.wantOutput(t, "quorate silence add --node pve4", `no node "pve4"`, "exit 1")
	s.wantOutput(t, "quorate silence add --guest 105 --label cluster=pve --alertmanager http://localhost:9093", `no cluster "pve"`, "exit 1")
	s.wantOutput(t, "quorate silence add --guest 104 --alertmanager http://localhost:9093", "cluster=home", "exit 0")
	s.wantOutput(t, "quorate silence add --guest 105 --alert GuestNotBackedUp", "would match nothing", "exit 1")
	s.endSilences(t)

	for _, command := range []string{"status", "history", "what-if", "check", "silence list"} {
		s.wantOutput(t, asNobody+"quorate "+command, "run this as root", "exit 1")
	}
	s.wantOutput(t, asNobody+"env QUORATE_PROMETHEUS_URL=http://localhost:9090 quorate history", "exit 0")

	s.sh(t, "cp /etc/quorate/pve/alerts.yaml /root; echo 'spareNode: [pve3]' >/etc/quorate/pve/alerts.yaml")
	s.wantOutput(t, "quorate check", `FAIL alerts file .*alerts.yaml, line 1`, "exit [1-9]")
	s.awaitOutput(t, "quorate status", `alerts.yaml, line 1`, "exit [1-9]")
	s.sh(t, "cp /root/alerts.yaml /etc/quorate/pve")
	s.awaitOutput(t, "quorate status", "exit 0")
}

// wantCommandsInAnOutage needs one cluster, whose pve3 is off.
func (s *connectSite) wantCommandsInAnOutage(t *testing.T) {
	t.Helper()
	s.awaitOutput(t, "quorate status", "NOT HEALTHY", "pve3 is offline", "exit [1-9]")
	s.wantOutput(t, "quorate what-if pve2", "does NOT survive")
	s.awaitOutput(t, "quorate history", "pve3", "exit 0")
	s.wantOutput(t, "quorate silence add --node pve3", "exit 0")
	s.wantOutput(t, "quorate silence add --guest guest5", "guest5", "exit 0")
	s.endSilences(t)
}

// connectLab starts and connects a cluster with one node, and the guests 100 and 101.
func (s *connectSite) connectLab(t *testing.T) *pvesim.Cluster {
	t.Helper()
	listen := func(port string) func(int) (net.Listener, error) {
		return func(int) (net.Listener, error) { return lab.ListenBeside(s.lan, "tcp4", otherAddress+port) }
	}
	c, _ := simulateProxmox(t, pvesim.Options{
		Nodes:        1,
		ClusterName:  "lab",
		Seed:         1,
		Start:        time.Now(),
		RootPassword: rootPassword,
		Addresses:    []net.IP{net.ParseIP(otherAddress)},
		Listen:       listen(":8006"),
		ListenSSH:    listen(":22"),
	}, 2, func(int) bool { return false })
	if err := c.ServeSSH(); err != nil {
		t.Fatal(err)
	}
	s.mustType(t, "quorate connect --name lab "+otherAddress)
	return c
}

// rebuild moves the cable to a newly installed Debian, which has only what the manual says to save.
func (s *connectSite) rebuild(t *testing.T) {
	t.Helper()
	const ofTheLab = " /etc/hosts /etc/ssl/certs/ntfy.pem"
	backup := s.sh(t, "systemctl stop 'quorate@*' prometheus prometheus-alertmanager; tar -cz /etc/quorate /var/lib/quorate-connect"+ofTheLab+" 2>/dev/null | base64")
	s.booted = bootWith(t, surviveReboots, outputOf(t, "../../../.ci/new-debian", debian12), "monitor", exec.Command,
		"--private-network", "--resolv-conf=off", "--timezone=off", "--bind-ro="+program(t)+":/program")
	s.logJournalOnFailure(t)
	s.addCable(t)
	s.do(t, nodes.WriteFile("/root/backup", "0600", []byte(backup)))
	s.sh(t, "mkdir /root/quorate; base64 -d /root/backup | tar -xz -C /")
}

func TestLabCommandsOfTwoClustersOnARebuiltMachine(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := newConnectSite(t, debian12)
	s.mustType(t, "/program connect pve1 --notify ntfy://ntfy.sh/"+ntfyTopic)
	s.wantCommandsWithoutFlags(t)

	second := s.connectLab(t)
	for _, command := range []string{"status", "history", "what-if", "silence add --node pve1"} {
		s.wantOutput(t, "quorate "+command, "the clusters home, lab: select one, as with --name home", "exit 64")
	}
	if asked := s.typeCommand(t, "quorate status"); asked.answers != 1 || !regexp.MustCompile("Cluster lab: ").MatchString(asked.text) {
		t.Error("status has not asked for the cluster")
	}
	s.wantOutput(t, "quorate check", "quorate@pve: ", "quorate@lab: ")
	s.wantOutput(t, "quorate check --name lab | grep -c ^quorate@", `(?m)^1$`)
	s.wantOutput(t, "quorate silence add --name lab --guest 105", "the cluster lab has no guest 105", "exit 1")

	tokens := s.sh(t, "cat /etc/quorate/*/token /etc/quorate/*/password")
	s.rebuild(t)
	if run := s.mustType(t, "/program connect"); strings.Contains(run.text, "SSH") {
		t.Error("the rebuild needs SSH")
	}
	if s.sh(t, "cat /etc/quorate/*/token /etc/quorate/*/password") != tokens {
		t.Error("the rebuild has changed a token or a password")
	}
	s.wantOutput(t, "quorate check --test-alert", "test alert", "exit 0")

	for _, err := range []error{s.cluster.SetNodeDown(3, true), second.SetNodeDown(1, true)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	s.ntfy.await(t, nodeDownTitle)
	s.wantOutput(t, "quorate status --name home", "Cluster home: NOT HEALTHY", "pve3 is offline")
	s.wantOutput(t, "quorate status --name lab", "Cluster lab: NOT HEALTHY", "no node answers")
	s.wantOutput(t, "quorate what-if --name lab", "there is no forecast", "exit 3")
	s.wantOutput(t, "quorate history --name home", "pve3")
	s.wantOutput(t, "quorate history --name lab | grep -c pve3", `(?m)^0$`)
	s.wantOutput(t, "quorate silence add --name home --node pve3", "NodeDown: ", "exit 0")
	s.wantOutput(t, "quorate silence add --name lab --guest guest1", "cluster=lab", "exit 0")
	s.wantOutput(t, "quorate silence list --name lab | grep -c cluster=", `(?m)^1$`)

	s.sh(t, "systemctl kill --signal=STOP quorate@lab")
	s.wantOutput(t, "quorate status --name lab --timeout 2s", "the exporter of lab cannot be read", "exit 3")
	s.sh(t, "systemctl kill --signal=CONT quorate@lab")

	s.sh(t, "systemctl stop prometheus")
	s.wantOutput(t, "quorate silence add --name home --node pve2", "the names are not checked", "exit 0")
	s.awaitOutput(t, "quorate status --name home", "MONITORING BROKEN")
	s.sh(t, "systemctl start prometheus; rm /etc/quorate/*/watch.json") // as 0.15.0 has left it
	s.awaitOutput(t, "quorate silence list", "node pve2", "exit 0")
}
