package connect

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/connect/machine"
)

func TestAFirstRunEndsWithAWorkingExporterAndASecondChangesNothing(t *testing.T) {
	w := newWorld(t)
	out := w.connect("https://" + w.host(2) + ":8006/#v1:0")
	wantText(t, out, "create the user monitor@pve", "create the read-only API token monitor@pve!quorate-watch-", "enable and start quorate@pve",
		fmt.Sprintf("Status page: https://127.0.0.1:%d/\n", w.port), "The password is in /etc/quorate/pve/password.", "risk: these guests have no backup: vm:100 (mail)")
	w.wantWorking("pve", 3)

	for path, file := range w.files("/etc/quorate") {
		isPublic := strings.HasSuffix(path, "/alerts.yaml") || strings.HasSuffix(path, "/page-ca.pem")
		if isPublic != strings.HasPrefix(file, "-rw-r--r-- ") || !isPublic && !strings.HasPrefix(file, "-rw------- ") {
			t.Errorf("%s has the mode %.10s", path, file)
		}
	}

	files, commands := w.files("/"), len(w.Commands())
	for _, node := range []string{"", w.host(3)} {
		wantText(t, w.connect(node), "Nothing to change.", "Status page: ")
	}
	wantSameFiles(t, w.files("/"), files)
	if slices.ContainsFunc(w.Commands()[commands:], func(c string) bool { return !strings.HasPrefix(c, "systemctl show") }) || w.logins != 1 {
		t.Errorf("the later runs logged in %d times, and ran %q", w.logins-1, w.Commands()[commands:])
	}
}

func TestSecretsAreOnlyInTheirFiles(t *testing.T) {
	w := newWorld(t)
	var sent []string
	var mu sync.Mutex
	w.intercept = func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		mu.Lock()
		defer mu.Unlock()
		sent = append(sent, c.Words...)
		return simulate()
	}
	r := w.newRun(w.host(1))
	r.Verbose = true
	_, err := w.try(r, (*Run).Connect)
	must(t, err)

	_, token, _ := strings.Cut(strings.TrimSpace(w.read("/etc/quorate/pve/token")), "=")
	password := strings.TrimSpace(w.read("/etc/quorate/pve/password"))
	for secret, place := range map[string]string{token: "/etc/quorate/pve/token", password: "/etc/quorate/pve/password", rootPassword: ""} {
		if strings.Contains(w.output+strings.Join(append(sent, w.Commands()...), " "), secret) {
			t.Errorf("the secret of %q is in the output or in a command", place)
		}
		for path, text := range w.files("/") {
			isForPrometheus := secret == password && strings.HasPrefix(path, machine.StateDir+"/stack/")
			if path != place && !isForPrometheus && strings.Contains(text, secret) {
				t.Errorf("the secret of %q is in %s", place, path)
			}
		}
	}
}

func TestAMistakeIsOneErrorBeforeAnyChange(t *testing.T) {
	w := newWorld(t)
	good := w.userToken()
	w.clusters[0].AddUser("nobody@pve", "")
	withoutRights, err := w.clusters[0].AddToken("nobody@pve", "t", false)
	must(t, err)
	withToken := func(r *Run, token string) {
		r.Fingerprint = w.clusters[0].Node(1).Fingerprint()
		r.ReadToken = func(context.Context) (string, error) { return token, nil }
	}
	neverSent := func(context.Context) (string, error) { return "", errors.New("the token was read") }

	for name, tt := range map[string]struct {
		mistake func(*Run)
		code    int
		want    string
	}{
		"no node":  {func(r *Run) { r.Node = "" }, operation.ExitUsage, "name one of its nodes"},
		"host":     {func(r *Run) { r.Node = "127.0.0.1" }, operation.ExitUnreachable, "check the name, and that the node is on"},
		"password": {func(*Run) { w.password = "a wrong password" }, operation.ExitUnreachable, "check the password or your SSH key"},
		"token":    {func(r *Run) { withToken(r, "monitor@pve!quorate=0000-1111") }, operation.ExitUnreachable, "is rejected"},
		"rights":   {func(r *Run) { withToken(r, withoutRights) }, operation.ExitUnreachable, "pveum acl modify / --roles PVEAuditor"},
		"port":     {func(r *Run) { withToken(r, good); r.Node += ":1" }, operation.ExitUnreachable, "check the name, the port and the firewall"},
		"unconfirmed certificate": {func(r *Run) { r.ReadToken = neverSent }, operation.ExitUnreachable,
			"add --fingerprint " + w.clusters[0].Node(1).Fingerprint()},
		"other certificate": {func(r *Run) { r.ReadToken, r.Fingerprint = neverSent, w.clusters[0].Node(2).Fingerprint() },
			operation.ExitUnreachable, "the token was not sent"},
		"address of the page":   {func(r *Run) { r.PageAddress = "https://watch:9921" }, operation.ExitUsage, "--page-address"},
		"address of messages":   {func(r *Run) { r.Notify = []string{"ntfy.sh"} }, operation.ExitUsage, "ntfy://HOST/TOPIC"},
		"address as the node":   {func(r *Run) { r.Node = "ntfy://127.0.0.1/topic" }, operation.ExitUsage, "belongs after --notify"},
		"user in the node":      {func(r *Run) { r.Node = "admin@127.0.0.1" }, operation.ExitUsage, "it logs in as root"},
		"topic of the manual":   {func(r *Run) { r.Notify = []string{"ntfy://ntfy.example/TOPIC"} }, operation.ExitUsage, "replace TOPIC"},
		"host of messages":      {func(r *Run) { r.Notify, r.Prometheus = []string{"ntfy://typo.example/a"}, "" }, operation.ExitUsage, "does not find typo.example"},
		"host of the heartbeat": {func(r *Run) { r.Heartbeat, r.Prometheus = "https://typo.example/0000-1111", "" }, operation.ExitUsage, "does not find typo.example"},
		"Ctrl-C at a question": {func(r *Run) {
			stop := make(chan struct{})
			r.Stop = stop
			r.Confirm = func(string) (bool, error) { close(stop); return false, nil }
		}, operation.ExitInterrupted, "interrupted: nothing was changed"},
		"name": {func(r *Run) { r.Name = "../x" }, operation.ExitUsage, "--name"},
		"no":   {func(r *Run) { r.Confirm = func(string) (bool, error) { return false, nil } }, operation.ExitError, "not confirmed"},
	} {
		files := w.files("/")
		w.password = rootPassword
		r := w.newRun(w.host(1))
		tt.mistake(r)

		code := 0
		_, err := w.try(r, func(r *Run, ctx context.Context) (_ int, err error) {
			code, err = r.Connect(ctx)
			return code, err
		})
		if err == nil || code != tt.code || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: got %d, %v; want %d, and one line with %q", name, code, err, tt.code, tt.want)
		}
		wantSameFiles(t, w.files("/"), files)
		if strings.Count(w.tokens(), "tokenid") != 1 {
			t.Errorf("%s: the tokens are now %s", name, w.tokens())
		}
	}
	if strings.Contains(w.output, "0000-1111") || strings.Contains(w.output, "a wrong password") {
		t.Errorf("a secret is in:\n%s", w.output)
	}
}

func TestAMachineOrAClusterThatCannotBeSetUpIsRefused(t *testing.T) {
	for want, prepare := range map[string]func(*world){
		"does not run systemd":  func(w *world) { must(t, os.RemoveAll(w.Path("/run/systemd"))) },
		"has systemd 249":       func(w *world) { w.Systemd = "249.11-0ubuntu3" },
		"use a machine outside": func(w *world) { w.SetUnit("quorate.service", machine.UnitState{Exists: true}) },
		"has no quorum": func(w *world) {
			w.clusters[0].Partition([]int{1}, []int{2}, []int{3})
			w.clusters[0].Advance(time.Minute)
		},
		"is from a newer version": func(w *world) { w.write(machine.StateDir+"/instance-pve.json", `{"version": 2}`, 0o600) },
		"your own settings for TLS": func(w *world) {
			w.installByHand()
			w.write("/etc/quorate/pve/flags", w.read("/etc/quorate/pve/flags")+"--web.config.file=/etc/web.yml\n", 0o600)
		},
	} {
		w := newWorld(t)
		prepare(w)
		files := w.files("/")
		if _, err := w.try(w.newRun(w.host(1)), (*Run).Connect); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		wantSameFiles(t, w.files("/"), files)
	}
}

func TestAUserThatCannotLogInIsRefusedBeforeAnyChange(t *testing.T) {
	for setting, repair := range map[string]string{"--enable 0": "--enable 1", "--expire 1000": "--expire 0"} {
		w := newWorld(t)
		w.clusters[0].AddUser("monitor@pve", "")
		w.pvesh("set /access/users/monitor@pve " + setting)
		files := w.files("/")

		connect := func() error {
			_, err := w.try(w.newRun(w.host(1)), (*Run).Connect)
			return err
		}
		advice.Follow(t, "on a node, run `pveum user modify", connect, func(r advice.Reason) {
			wantText(t, r.Text, "`pveum user modify monitor@pve "+repair+"`")
			wantSameFiles(t, w.files("/"), files)
			if strings.Contains(w.tokens(), "tokenid") {
				t.Errorf("%s: the tokens are now %s", setting, w.tokens())
			}
			w.pvesh("set /access/users/monitor@pve " + repair)
		})
	}
}

func TestARefusedHostKeyIsNoFaultOfTheNode(t *testing.T) {
	w := newWorld(t)
	refusal := errors.New("the SSH host keys were not confirmed")
	r := w.newRun(w.host(1))
	r.LogIn = func(_ context.Context, node string) (*nodes.Fleet, error) {
		return nodes.NewFleet(nodes.FleetConfig{
			Hosts:   []nodes.Host{{Name: node, SSH: w.clusters[0].Node(1).SSHAddr()}},
			Via:     nodes.ViaSSH,
			SSH:     nodes.SSHConfig{User: "root", Password: rootPassword, KnownHosts: []string{w.Path("/known_hosts")}},
			Confirm: func([]nodes.HostKey) error { return refusal },
		})
	}
	if _, err := w.try(r, (*Run).Connect); fmt.Sprint(err) != refusal.Error() {
		t.Errorf("got %v, want only %q", err, refusal)
	}
}

func TestAProgramThatEndsAtCtrlCIsNoFaultToCorrect(t *testing.T) {
	w := newWorld(t)
	stop := make(chan struct{})
	w.OnUnit = func(string, string) error {
		close(stop)
		return errors.New("signal: interrupt")
	}
	r := w.newRun(w.host(1))
	r.Stop = stop
	_, err := w.try(r, (*Run).Connect)
	wantText(t, fmt.Sprint(err), "interrupted: run the same command again")
}

func TestAPortThatIsInUseOnAnotherAddressIsNotChosen(t *testing.T) {
	w := newWorld(t)
	l, err := net.Listen("tcp", fmt.Sprintf("%s:%d", w.host(2), w.port))
	must(t, err)
	defer l.Close()

	if port := w.newRun("").freePort(nil); port == w.port {
		t.Errorf("the exporter listens on all addresses, and gets the port of %s", l.Addr())
	}
}

func TestWithoutSSHTheTokenIsSentAfterTheCertificateIsConfirmed(t *testing.T) {
	w := newWorld(t)
	token := w.userToken()
	r := w.newRun("https://" + w.clusters[0].Node(3).Addr())
	r.ReadToken = func(context.Context) (string, error) { return token, nil }
	r.ConfirmKeys = func(keys []nodes.HostKey) error {
		if keys[0].Fingerprint != w.clusters[0].Node(3).Fingerprint() || len(w.clusters[0].Calls()) > 0 {
			t.Errorf("the question is about %v, after the requests %v", keys, w.clusters[0].Calls())
		}
		return nil
	}
	_, err := w.try(r, (*Run).Connect)
	must(t, err)
	w.wantWorking("pve", 3)

	wantText(t, w.connect(""), "Nothing to change.")
	w.remove("")
	wantText(t, w.tokens(), `"quorate"`)
	if w.logins > 0 {
		t.Error("a run used SSH")
	}
}

func TestTheTokenFollowsThePolicyAndIsRenewedInItsLastThird(t *testing.T) {
	w := newWorld(t)
	w.clusters[0].SetTokenPolicy("require-expiry=1,require-privilege-separation=1,disallow-expiry-extension=1,max-lifetime=10800")
	wantText(t, w.connect(w.host(1)), "the token policy lets it expire on ")
	w.wantWorking("pve", 3)
	first := w.read("/etc/quorate/pve/token")

	pass := func(d time.Duration) {
		w.clusters[0].Advance(d)
		must(t, w.clock.Sleep(t.Context(), d))
	}
	pass(time.Hour)
	wantText(t, w.connect(""), "Nothing to change.")
	pass(70 * time.Minute)
	wantText(t, w.connect(""), "replace the read-only API token", "restart quorate@pve")
	w.wantWorking("pve", 3)
	if w.read("/etc/quorate/pve/token") == first || strings.Count(w.tokens(), "tokenid") != 1 {
		t.Errorf("the token was not replaced: %s", w.tokens())
	}
}

func TestALaterRunFindsNewNodesAndKeepsThoseThatAreOff(t *testing.T) {
	w := newWorld(t)
	c := w.clusters[0]
	must(t, c.SetNodeDown(3, true))
	c.Advance(time.Minute)
	wantText(t, w.connect(w.host(1)), "pve3 does not answer this machine")
	w.wantWorking("pve", 2)

	must(t, c.SetNodeDown(3, false))
	c.Advance(3 * time.Minute)
	flags := strings.Replace(w.read("/etc/quorate/pve/flags"), "# pve2\n", "# gone\n--pve.url=https://127.0.0.1:1\n--pve.skip-smart\n# pve2\n", 1)
	w.write("/etc/quorate/pve/flags", flags, 0o600)
	wantText(t, w.connect(""), "+ --pve.url=https://"+c.Node(3).Addr(), "- --pve.url=https://127.0.0.1:1")
	w.wantWorking("pve", 3)
	wantText(t, w.read("/etc/quorate/pve/flags"), "--pve.skip-smart\n")

	must(t, c.SetNodeDown(1, true))
	c.Advance(time.Minute)
	wantText(t, w.connect(""), "pve1 does not answer this machine", "Nothing to change.")
}

func TestANewProgramPasswordOrAddressRestartsTheExporter(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))

	must(t, os.WriteFile(w.program, []byte("a new program"), 0o755))
	w.write(programFile, "a new program", 0o755) // as `make install` does
	wantText(t, w.connect(""), "restart quorate@pve")

	w.write("/etc/quorate/pve/password", "a password of my own\r\n", 0o600)
	wantText(t, w.connect(""), "write /etc/quorate/pve/web.yml", "restart quorate@pve")

	r := w.newRun("")
	r.PageAddress = "watch.example.org"
	_, err := w.try(r, (*Run).Connect)
	must(t, err)
	wantText(t, w.connect(""), "Nothing to change.", "Status page: https://watch.example.org:")
	pair, err := tls.LoadX509KeyPair(w.Path("/etc/quorate/pve/page.pem"), w.Path("/etc/quorate/pve/page.pem"))
	must(t, err)
	must(t, pair.Leaf.VerifyHostname("watch.example.org"))
	w.wantWorking("pve", 3)
}

func TestAnInstallationByHandIsTakenOverAndGivenBack(t *testing.T) {
	w := newWorld(t)
	w.installByHand()
	w.write("/etc/quorate/pve/flags", w.read("/etc/quorate/pve/flags")+"--web.login=monitor\n", 0o600)
	files := w.files("/etc")

	wantText(t, w.connect(w.host(3)), "take over quorate@pve", "need HTTPS and a login", "+ --pve.url=https://"+w.host(3))
	w.wantWorking("pve", 3)
	wantText(t, w.read("/etc/quorate/pve/flags"), "# my nodes\n", "\n--pve.skip-smart\n", "\n# --web.login=monitor\n")
	wantText(t, w.read(unitFile+".old"), "the unit of 0.14.0")
	for _, name := range []string{"token", "token.old"} {
		wantText(t, w.files("/etc")["/etc/quorate/pve/"+name], "-rw------- ")
	}
	wantText(t, w.connect(""), "Nothing to change.")

	wantText(t, w.remove(""), "restart quorate@pve with its old files")
	files["/etc/quorate/pve/token.old"] = "-rw------- monitor@pve!old=1234\n"
	wantSameFiles(t, w.files("/etc"), files)
	if w.logins > 0 || w.loaded["quorate@pve"] == nil || !w.Exists(programFile) {
		t.Errorf("%d logins over SSH; the exporter runs with %v", w.logins, w.loaded)
	}
}

// makeInstall writes the examples that `make install` leaves.
func (w *world) makeInstall() {
	flags, err := fs.ReadFile(examples.Services(), "systemd/flags")
	must(w.t, err)
	w.write("/etc/quorate/pve/flags", string(flags), 0o600)
	w.write("/etc/quorate/pve/token", "monitor@pve!quorate=SECRET\n", 0o600)
}

func TestTheExamplesOfMakeInstallAreNoChoiceOfTheUser(t *testing.T) {
	for name, before := range map[string]func(*world){
		"a first run": func(*world) {},
		"a first run that stopped at the token": func(w *world) {
			defer w.clusters[0].Inject(pvesim.Rule{Method: "POST", Path: "/access/users", Status: 403})()
			if _, err := w.try(w.newRun(w.host(1)), (*Run).Connect); err == nil || !w.Exists(machine.StateDir+"/instance-pve.json") {
				w.t.Fatalf("the run has not stopped after its first change: %v", err)
			}
		},
		"a run that has kept the examples": func(w *world) {
			example := w.flagsOf(w.read("/etc/quorate/pve/flags"))
			w.connect(w.host(1))
			w.write("/etc/quorate/pve/flags", string(example.withBlock(w.flagsOf(w.read("/etc/quorate/pve/flags")).block).text()), 0o600)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.makeInstall()
			before(w)

			wantText(t, w.connect(w.host(1)), fmt.Sprintf("Status page: https://127.0.0.1:%d/\n", w.port))
			w.wantWorking("pve", 3)
			wantText(t, w.connect(""), "Nothing to change.")
		})
	}
}

func TestAnotherClusterGetsItsOwnInstance(t *testing.T) {
	w := newWorld(t)
	empty := w.files("/")
	w.connect(w.host(1))
	first := w.files("/etc")

	twin := hostOf(w.addCluster(pvesim.Options{Nodes: 2}).Node(1).Addr())
	r := w.newRun(twin)
	if _, err := w.try(r, (*Run).Connect); err == nil || !strings.Contains(err.Error(), "has the name lab1: choose a new one with --name") {
		t.Errorf("a cluster with the name of the first: %v", err)
	}
	r.Name = "twin"
	_, err := w.try(r, (*Run).Connect)
	must(t, err)
	single := hostOf(w.addCluster(pvesim.Options{Nodes: 1}).Node(1).Addr())
	w.connect(single)

	w.wantWorking("pve", 3)
	w.wantWorking("twin", 2)
	w.wantWorking("pve1", 1)
	if _, err := w.try(w.newRun(""), (*Run).Remove); err == nil || !strings.Contains(err.Error(), "lab1, pve1 or twin") {
		t.Errorf("a removal without a name: %v", err)
	}

	w.remove(twin)
	w.remove(single)
	wantSameFiles(t, w.files("/etc"), first)
	w.remove("")
	wantSameFiles(t, w.files("/"), empty)
	if users := w.pvesh("get /access/users"); strings.Contains(users, "monitor@pve") || len(w.loaded) > 0 || w.Exists(machine.StateDir) {
		t.Errorf("the users are %s, and these units run: %v", users, w.loaded)
	}
	wantText(t, w.remove(""), "Nothing to change")
}

func TestAnAddressDoesNotGiveTheInstanceOfAWorkingClusterToAnother(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	other := w.addCluster(pvesim.Options{ClusterName: "site2"})
	w.write("/etc/quorate/pve/flags", "--pve.url=https://"+other.Node(2).Addr()+"\n"+w.read("/etc/quorate/pve/flags"), 0o600)
	wantText(t, w.connect(""), "your URL https://"+other.Node(2).Addr()+" does not work now")
	first := w.files("/etc/quorate/pve")

	w.connect(hostOf(other.Node(1).Addr()))
	w.wantWorking("site2", 3)
	w.wantLinks("pve", "", "site2")
	first["/etc/quorate/pve/sites.json"] = w.files("/etc/quorate/pve")["/etc/quorate/pve/sites.json"]
	wantSameFiles(t, w.files("/etc/quorate/pve"), first)
}

func TestARemovalKeepsEditedExceptionsAndNeedsNoCluster(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.write("/etc/quorate/pve/alerts.yaml", "spareNodes: [pve3]\n", 0o644)
	must(t, w.clusters[0].SetNodeDown(1, true))

	wantText(t, w.remove(""), "alerts.yaml stays", "run `pveum user token remove monitor@pve quorate-watch-")
	wantSameFiles(t, w.files("/etc/quorate"), map[string]string{"/etc/quorate/pve/alerts.yaml": "-rw-r--r-- spareNodes: [pve3]\n"})
}

func TestAGuestIsRecognisedByItsNameOrItsCard(t *testing.T) {
	w := newWorld(t)
	r := w.newRun(w.host(1))
	api, err := r.logIn(t.Context(), r.Node)
	must(t, err)
	defer r.fleet.Close()
	isGuest := func() bool { return r.seemsToBeGuest(t.Context(), clusterInfo{api: api}) }

	w.write("/sys/class/net/eth0/address", "00:25:90:00:00:01\n", 0o644)
	outside := isGuest()
	must(t, w.clusters[0].AddVM(pvesim.Guest{VMID: 100, Name: "watch", Node: 1}))
	w.clusters[0].StartGuest(100)
	w.clusters[0].Advance(time.Minute)
	byName := isGuest()
	w.write("/proc/sys/kernel/hostname", "other\n", 0o644)
	w.write("/sys/class/net/eth0/address", "bc:24:11:00:00:01\n", 0o644)
	if byCard := isGuest(); outside || !byName || !byCard {
		t.Errorf("outside: %v, by its name: %v, by its card: %v", outside, byName, byCard)
	}
}

func TestTheExamplesOfExceptionsAreValidWithAndWithoutTheirMarks(t *testing.T) {
	_, examples, _ := strings.Cut(exampleAlerts, "\n\n")
	for _, text := range []string{exampleAlerts, strings.ReplaceAll("\n"+examples, "\n#", "\n")} {
		if _, err := alertconfig.ReadSettings("alerts.yaml", []byte(text)); err != nil {
			t.Errorf("%v in:\n%s", err, text)
		}
	}
}
