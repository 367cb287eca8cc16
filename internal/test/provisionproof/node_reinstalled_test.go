package provisionproof

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func applyRepairJoin(ctx context.Context, s *provision.Session) (int, error) {
	s.RepairJoin = true
	s.Options.Target = []string{"join"}
	return s.Apply(ctx, nil)
}

func TestApplyRefusesAReinstalledNodeAndNamesNodeAdd(t *testing.T) {
	for name, byHand := range map[string]string{"still a member": "", "deleted by hand": "pvesh delete /cluster/config/nodes/pve3"} {
		t.Run(name, func(t *testing.T) {
			w := reinstalled(t, 3, "  guests: [{vmid: 200, name: mail, node: pve3}]\n")
			if byHand != "" {
				output(t, w, 1, byHand)
				w.Fake.Advance(time.Minute)
			}

			const advice = "run `quorate node add 10.0.10.13 -f cluster.yaml`"
			began := w.Fake.Now()
			refused(t, w, applyChecked, "pve3: cannot join the cluster", advice)
			refused(t, w, applyRepairJoin, advice)
			expect(t, w, showPlan, operation.ExitError, "vm:200 is on pve3, which is in no cluster")
			if waited := w.Fake.Now().Sub(began); waited > time.Minute {
				t.Errorf("the refusals came after %s", waited)
			}

			expect(t, w, addNode(3, 3, "pve3"), operation.ExitOK)
			expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")
		})
	}
}

func TestApplyDoesNotWaitForAJoinThatHasEnded(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	w.Target = []string{"network", "cluster-create", "join"}
	apply(t, w)

	// A join that fails after its first request leaves the node in corosync.conf, and nothing else of it in the cluster.
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	output(t, w, 1, "rm -f /etc/pve/nodes/pve3/pve-ssl.pem")
	w.Fake.Advance(5 * time.Minute)
	w.Target = []string{"network"}
	apply(t, w)

	refused(t, w, plainApply, "no join runs", "--target join --repair-join")
	expect(t, w, applyRepairJoin, operation.ExitOK)
	expect(t, w, plainApply, operation.ExitOK)
}

func TestNodeAddBuildsTheBondsAndBridgesOfTheFile(t *testing.T) {
	testkit.Slow(t)
	w := machinesOfFile(t, "testdata/clusters/bonds-and-vlans.yaml")
	apply(t, w)
	want := sections(t, w, 3)
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(5 * time.Minute)

	said := expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		n := s.Spec.Spec.Nodes[2]
		return s.AddNode(ctx, provision.NodeChange{Node: n.Name, StaysOff: n.Name}, spec.Node{Name: n.Name, Management: n.Management}, nil)
	}, operation.ExitOK)
	said.mustNotSay(t, "create the bridge vmbr1 on")
	if got := sections(t, w, 3); !slices.Equal(got, want) {
		t.Errorf("the network is\n%s\nand was\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")
}

func TestNodeAddReplacesTheKnownHostKey(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	address := w.Fake.Node(3).SSHAddr()
	const anyKey = " ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl\n"
	const others = "# my hosts\nother.example.com" + anyKey + "*.example.org" + anyKey
	name := knownhosts.Normalize(address)
	file := filepath.Join(t.TempDir(), "known_hosts")
	must(t, os.WriteFile(file, []byte(name+anyKey+others+knownhosts.HashHostname(name)+anyKey), 0o600))
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(5 * time.Minute)

	s, _, _ := newSession(t, w, provision.FormatText)
	s.Spec.Spec.Access = spec.Access{SSH: spec.SSHAccess{User: "root", KnownHosts: file}}
	how := provision.Connection{Via: nodes.ViaSSH, SSHPassword: RootPassword, Confirm: func([]nodes.HostKey) error { return nil }}
	machine, err := s.FindMachine(t.Context(), address, how)
	must(t, err)

	text, err := os.ReadFile(file)
	must(t, err)
	if added, kept := strings.CutPrefix(string(text), others); !kept || strings.Count(added, "\n") != 1 {
		t.Errorf("known_hosts is\n%s", text)
	}

	// A later command has only known_hosts, and nobody to ask.
	machine.HostKey = ""
	how.Confirm = nil
	later := &spec.Cluster{Spec: spec.Spec{Access: s.Spec.Spec.Access, Nodes: []spec.Node{machine}}}
	fleet, err := provision.Connect(t.Context(), later, s.Resolver, s.Redact, how)
	must(t, err)
	defer fleet.Close()
	_, err = nodes.Read(t.Context(), fleet.Shell(machine.Name), "/etc/pve/.members")
	must(t, err)
}

func TestApplyJoinsAFourthNodeAfterAReinstallation(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 4, "")
	four := w.Spec
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(5 * time.Minute)

	before := len(w.Writes())
	w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, monitored)
	expect(t, w, addNode(3, 3, "pve3"), operation.ExitOK)
	expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")

	w.Spec = four
	expect(t, w, applyChecked, operation.ExitOK)
	expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")
	for _, never := range []string{"purge", "zap", "wipedisk", "POST /nodes/pve3/ceph/osd"} {
		if sent(w.Writes()[before:], never) >= 0 {
			t.Errorf("%s was sent", never)
		}
	}
	endsAs(t, w, "records [], qdevice false, monitors pve1 pve2 pve3, pagers pve1 pve2 pve3, "+
		"OSDs pve1:true pve2:true pve3:true pve4:true, running 100 101 102, HEALTH_OK")
}
