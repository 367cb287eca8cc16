package connect

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// attempt returns a function that runs a command with the arguments that r has at that time.
func (w *world) attempt(r *Run, command func(*Run, context.Context) (int, error)) func() error {
	return func() error {
		_, err := w.try(r, command)
		return err
	}
}

// noteOf returns a function that sets up a cluster, and fails if the plan has a note with some words.
func (w *world) noteOf(r *Run, words string) func() error {
	return func() error {
		out, err := w.try(r, (*Run).Connect)
		if err == nil && strings.Contains(out, words) {
			return errors.New(out)
		}
		return err
	}
}

// onNode runs a command of pveum on the first node. The simulator has only the requests to the API that pveum sends.
func (w *world) onNode(command string) {
	w.t.Helper()
	command = strings.Replace(command, "pveum acl modify ", "pvesh set /access/acl --path ", 1)
	command = regexp.MustCompile(`^pveum user token remove (\S+) (\S+)$`).ReplaceAllString(command, "pvesh delete /access/users/$1/token/$2")
	if exit, _, stderr := w.clusters[0].RunCommand(1, command, ""); exit != 0 {
		w.t.Fatalf("%s: %s", command, stderr)
	}
}

func TestTheAdviceLeadsFromARefusedLoginToASetupWithAToken(t *testing.T) {
	w := newWorld(t)
	w.password = "a wrong password"
	w.clusters[0].AddUser("nobody@pve", "")
	token, err := w.clusters[0].AddToken("nobody@pve", "mine", false)
	must(t, err)
	r := w.newRun(w.host(1))
	connect := w.attempt(r, (*Run).Connect)

	advice.Follow(t, "without SSH, use --ask-token", connect, func(advice.Reason) {
		r.ReadToken = func(context.Context) (string, error) { return token, nil }
		advice.Follow(t, ", and add --fingerprint", connect, func(reason advice.Reason) {
			r.Fingerprint = reason.Value("--fingerprint")
			advice.Follow(t, "pveum acl modify / --roles PVEAuditor", connect, func(reason advice.Reason) {
				w.onNode(reason.Command("pveum acl modify"))
			})
		})
	})
	w.wantWorking("pve", 3)
}

func TestTheAdviceForAnUnknownHostKeyWorks(t *testing.T) {
	w := newWorld(t)
	r := w.newRun(w.host(1))
	var confirm func([]nodes.HostKey) error
	r.LogIn = func(_ context.Context, node string) (*nodes.Fleet, error) {
		n := w.clusters[0].Node(1)
		return nodes.NewFleet(nodes.FleetConfig{
			Hosts:   []nodes.Host{{Name: node, SSH: n.SSHAddr(), API: n.Addr()}},
			Via:     nodes.ViaSSH,
			User:    "root@pam",
			SSH:     nodes.SSHConfig{User: "root", Password: rootPassword, KnownHosts: []string{w.Path("/known_hosts")}},
			Confirm: confirm,
		})
	}
	advice.Follow(t, "Check it, and add --accept-new-host-keys", w.attempt(r, (*Run).Connect), func(advice.Reason) {
		confirm = func([]nodes.HostKey) error { return nil }
	})
}

func TestTheAdviceAboutTheArgumentsWorks(t *testing.T) {
	w := newWorld(t)
	r := w.newRun("")
	connect := w.attempt(r, (*Run).Connect)
	advice.Follow(t, "no cluster is connected yet", connect, func(advice.Reason) { r.Node = w.host(1) })

	r.Node = "admin@" + w.host(1)
	advice.Follow(t, "name only a node", connect, func(advice.Reason) { r.Node = w.host(1) })

	r.PageAddress = "https://watch:9921"
	advice.Follow(t, "write only a host name or an IP address of this machine", connect, func(advice.Reason) { r.PageAddress = "watch" })

	r.Name = "other"
	advice.Follow(t, "already: leave out --name", connect, func(advice.Reason) { r.Name = "" })

	r.Notify = []string{"ntfy://ntfy.example/TOPIC"}
	advice.Follow(t, "replace TOPIC", connect, func(advice.Reason) { r.Notify = []string{"ntfy://ntfy.example/k7Qw2xVb"} })

	r.Node = "127.0.0.1"
	advice.Follow(t, "check the name, or leave it out", w.attempt(r, (*Run).Remove), func(advice.Reason) { r.Node = "" })
}

func TestTheAdviceForAnUnknownHostOfMessagesWorks(t *testing.T) {
	r := newWorld(t).newRun("")
	r.Prometheus = ""
	r.Heartbeat = "https://typo.example/a"
	findsNothing := r.LookupHost
	r.LookupHost = func(ctx context.Context, host string) ([]string, error) {
		if host == "ping.example" {
			return []string{"192.0.2.1"}, nil
		}
		return findsNothing(ctx, host)
	}

	check := func() error { return r.checkAddresses(t.Context()) }
	advice.Follow(t, "correct the address after --notify or --heartbeat", check, func(advice.Reason) { r.Heartbeat = "https://ping.example/a" })
}

func TestTheAdviceForSeveralClustersWorks(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	r := w.newRun(hostOf(w.addCluster(pvesim.Options{Nodes: 2}).Node(1).Addr()))
	connect := w.attempt(r, (*Run).Connect)
	advice.Follow(t, "choose a new one with --name", connect, func(advice.Reason) { r.Name = "twin" })

	r.Request = w.newRun("").Request
	r.CAFile = w.Path("/etc/quorate/pve/ca.pem")
	advice.Follow(t, "or a cluster of this machine with --name", connect, func(reason advice.Reason) { r.Name = reason.Value("--name:") })

	r.Request = w.newRun(hostOf(w.addCluster(pvesim.Options{Nodes: 2, ClusterName: "site.b"}).Node(1).Addr())).Request
	advice.Follow(t, "cannot be the name of a unit", connect, func(advice.Reason) { r.Name = "site-b" })
}

func TestTheAdviceForAClusterWithoutQuorumWorks(t *testing.T) {
	w := newWorld(t)
	c := w.clusters[0]
	c.Partition([]int{1}, []int{2, 3})
	c.Advance(time.Minute)

	r := w.newRun(w.host(1))
	advice.Follow(t, "name another node, or try again", w.attempt(r, (*Run).Connect), func(advice.Reason) { r.Node = w.host(2) })
}

func TestTheAdviceForOwnSettingsOfThePageWorks(t *testing.T) {
	w := newWorld(t)
	w.installByHand()
	flags := w.read("/etc/quorate/pve/flags")
	w.appendFlags("--web.config.file=/etc/web.yml\n")

	advice.Follow(t, "remove that line to replace them", w.attempt(w.newRun(w.host(1)), (*Run).Connect), func(advice.Reason) {
		w.write("/etc/quorate/pve/flags", flags, 0o600)
	})
}

func TestTheAdviceOfARemovalWithoutALoginWorks(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.password = "a wrong password"
	r := w.newRun("")
	r.Confirm = func(string) (bool, error) { return true, nil }

	out := ""
	remove := func() (err error) {
		out, err = w.try(r, (*Run).Remove)
		return err
	}
	advice.Follow(t, "to keep the token in the cluster, add --yes", remove, func(advice.Reason) { r.Confirm = nil })
	if strings.Contains(w.output, "--ask-token") {
		t.Errorf("a removal advises a flag that it refuses:\n%s", w.output)
	}

	hasToken := func() error {
		if strings.Contains(w.tokens(), "tokenid") {
			return fmt.Errorf("the token exists after:\n%s", out)
		}
		return nil
	}
	advice.Follow(t, "the API token stays", hasToken, func(reason advice.Reason) { w.onNode(reason.Command("pveum")) })
}
