package connect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
)

// connectAnother adds a cluster with two nodes.
func (w *world) connectAnother(name string) string {
	w.t.Helper()
	return w.connect(hostOf(w.addCluster(pvesim.Options{Nodes: 2, ClusterName: name}).Node(1).Addr()))
}

// sitesOf returns the settings with which an instance runs.
func (w *world) sitesOf(name string) sites.Settings {
	w.t.Helper()
	i := instance{name: name}
	wantSameFiles(w.t, w.loaded[i.unit()], w.files(i.dir()))
	settings, err := sites.ParseSettings([]byte(w.read(i.file(sites.File))))
	must(w.t, err)
	return settings
}

// wantLinks checks the clusters that the page of an instance shows, and the password that it takes besides its own.
func (w *world) wantLinks(name, password string, clusters ...string) {
	w.t.Helper()
	settings := w.sitesOf(name)
	var got []string
	for _, other := range settings.Others {
		got = append(got, other.Cluster)
		if other.PageURL != fmt.Sprintf("https://127.0.0.1:%d/", other.Port) {
			w.t.Errorf("%s links to %s", name, other.PageURL)
		}
		w.wantTrusted(other.CA, other.Port)
	}
	if fmt.Sprint(got) != fmt.Sprint(clusters) || settings.SharedPassword != strings.TrimSpace(password) {
		w.t.Errorf("%s shows %v, and takes the password %q; want %v and %q", name, got, settings.SharedPassword, clusters, password)
	}
}

// wantTrusted checks that a browser that has imported the first certificate of a file accepts the pages at some ports.
func (w *world) wantTrusted(file string, ports ...int) {
	w.t.Helper()
	first, _ := pem.Decode([]byte(file))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem.EncodeToMemory(first))
	for _, port := range ports {
		conn, err := tls.Dial("tcp", fmt.Sprint("127.0.0.1:", port), &tls.Config{RootCAs: roots})
		must(w.t, err)
		_ = conn.Close()
	}
}

func (w *world) portOf(name string) int {
	i, err := w.newRun("").readInstance(name)
	must(w.t, err)
	return i.record.Port
}

func TestAllPagesTakeTheLoginAndTheCAOfTheFirstAlsoAfterItsRemoval(t *testing.T) {
	w := newWorld(t)
	empty := w.files("/")
	w.connect(w.host(1))
	password, ca := w.read("/etc/quorate/pve/password"), w.read("/etc/quorate/pve/page-ca.pem")

	wantText(t, w.connectAnother("north"), "The password is in /etc/quorate/pve/password.", "import /etc/quorate/pve/page-ca.pem")
	w.connectAnother("east")
	w.wantTrusted(ca, w.port, w.portOf("north"), w.portOf("east"))
	w.wantLinks("pve", "", "north", "east")
	w.wantLinks("north", password, "lab1", "east")
	if strings.Count(w.connect(""), "Nothing to change.") != 3 || w.Exists(sharedCAFile) {
		t.Errorf("a further run has a plan, or the pages have a second CA:\n%s", w.output)
	}

	password = "a password of my own\n"
	w.write("/etc/quorate/pve/password", password, 0o600)
	first := w.newRun("")
	first.Name = "lab1"
	must(t, w.attempt(first, (*Run).Connect)())
	w.wantLinks("east", password, "lab1", "north")

	must(t, w.attempt(first, (*Run).Remove)())
	w.wantLinks("north", password, "east")
	wantText(t, w.connect(w.host(1)), "The password is in /etc/quorate/shared-password.")
	w.wantLinks("lab1", password, "north", "east")
	w.wantTrusted(ca, w.portOf("lab1"), w.portOf("north"), w.portOf("east"))

	for _, first.Name = range []string{"east", "north", "lab1"} {
		must(t, w.attempt(first, (*Run).Remove)())
	}
	wantSameFiles(t, w.files("/"), empty)
}

// asReleased gives an instance a CA of its own, and takes away the files that 0.15.0 did not write.
func (w *world) asReleased(name string) (ca string) {
	i := instance{name: name}
	page, err := secure.Page{}.Completed(name, secure.Node{Name: "watch", Addr: netip.MustParseAddr("127.0.0.1")}, time.Now())
	must(w.t, err)
	w.write(i.file(secure.PageSecrets), string(page.Secrets), 0o600)
	w.write(i.file(secure.PageKeyPair), string(page.KeyPair), 0o600)
	w.write(i.file(secure.PageCA), string(page.CA), 0o644)
	for _, file := range []string{i.file(sites.File), i.file(watchName), i.credentialsDropIn()} {
		must(w.t, w.Remove(file))
	}
	must(w.t, w.runUnit("restart", i.unit()))
	return string(page.CA)
}

func TestOneRunUpgradesAllExportersAlsoIfAClusterIsOff(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.connectAnother("north")
	firstCA, secondCA := w.asReleased("pve"), w.asReleased("north")
	before := w.files(instancesDir)
	must(t, os.WriteFile(w.program, []byte("a new program"), 0o755))
	for node := 1; node <= 3; node++ {
		must(t, w.clusters[0].SetNodeDown(node, true))
	}

	code := 0
	out, err := w.try(w.newRun(""), func(r *Run, ctx context.Context) (_ int, err error) {
		code, err = r.Connect(ctx)
		return code, err
	})
	if code != operation.ExitPartial || !strings.HasPrefix(fmt.Sprint(err), "lab1: ") {
		t.Errorf("got %d, %v", code, err)
	}
	wantText(t, out, "restart quorate@pve", "restart quorate@north", "Up to date: north.")
	if first := w.read(dropInDir + "/connect.conf"); strings.ReplaceAll(first, "/pve/", "/north/") != w.read(instance{name: "north"}.dropIn()) {
		t.Errorf("the exporter of the cluster that is off has another program:\n%s", first)
	}
	wantText(t, w.read(instance{name: "pve"}.credentialsDropIn()), "=ca.pem:", "=sites.json:", "=watch.json:")

	w.wantLinks("pve", "", "north")
	w.wantLinks("north", w.read("/etc/quorate/pve/password"), "lab1")
	w.wantTrusted(firstCA, w.port)
	w.wantTrusted(secondCA, w.portOf("north"))
	w.wantTrusted(w.read("/etc/quorate/pve/page-ca.pem"), w.port, w.portOf("north"))
	for path, now := range w.files(instancesDir) {
		if old, existed := before[path]; existed && now != old && !strings.HasSuffix(path, "/page.pem") && !strings.HasSuffix(path, "/page-ca.pem") {
			t.Errorf("%s has changed", path)
		}
	}
}

func TestEachExporterRunsBeforeTheFirstClusterIsChecked(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.connectAnother("north")
	firstPlan := func() string {
		plan, _, _ := strings.Cut(w.connect(""), "Cluster 2 of 2")
		return plan
	}

	w.SetUnit("quorate@north", machine.UnitState{Exists: true, Enabled: true})
	wantText(t, firstPlan(), "start quorate@north")

	w.SetUnit("quorate@pve", machine.UnitState{})
	w.SetUnit("quorate@north", machine.UnitState{})
	wantText(t, firstPlan(), "enable and start quorate@pve", "enable and start quorate@north")
}

func TestAPlanThatIsNotConfirmedEndsTheRunForAllClusters(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.connectAnother("north")
	must(t, os.WriteFile(w.program, []byte("a new program"), 0o755))

	questions := 0
	r := w.newRun("")
	r.Confirm = func(string) (bool, error) { questions++; return false, nil }
	if _, err := w.try(r, (*Run).Connect); err == nil || questions != 1 {
		t.Errorf("%d questions, and the error %v", questions, err)
	}
}

func TestAFurtherClusterGetsTheAddressOfTheFirstPage(t *testing.T) {
	w := newWorld(t)
	r := w.newRun(w.host(1))
	r.PageAddress = "watch.example.org"
	must(t, w.attempt(r, (*Run).Connect)())

	wantText(t, w.connectAnother("north"), "Status page: https://watch.example.org:")
	if w.read("/etc/quorate/north/page-ca.pem") != w.read("/etc/quorate/pve/page-ca.pem") {
		t.Error("the pages have different CAs")
	}
}

func TestTheNameOfAClusterNeedNotBeThatOfAUnit(t *testing.T) {
	w := newWorld(t)
	w.connectAnother("site.b")
	r := w.newRun("")
	r.Name = "site.c"
	advice.Follow(t, "--name: use at most 23 letters", w.attempt(r, (*Run).Connect), func(advice.Reason) { r.Name = "site.b" })
}

// wantOnlyPassword checks that the password in the file of the first cluster opens both pages, and that an old one opens none.
func (w *world) wantOnlyPassword(old string) {
	w.t.Helper()
	password := strings.TrimSpace(w.read("/etc/quorate/pve/password"))
	w.wantLinks("pve", "", "north")
	w.wantLinks("north", password, "lab1")

	_, hash, _ := strings.Cut(w.read("/etc/quorate/pve/web.yml"), "admin: ")
	if password == strings.TrimSpace(old) || bcrypt.CompareHashAndPassword([]byte(strings.Trim(hash, "\"'\n")), []byte(password)) != nil {
		w.t.Errorf("the first page still takes its old password, and not %q", password)
	}
	wantText(w.t, w.read(machine.StateDir+"/stack/setup.json"), `"password": "`+password+`"`) // for Prometheus
}

func TestAChangedOrDeletedPasswordEndsOnAllPagesAlsoIfItsClusterIsOff(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.connectAnother("north")
	const file = "/etc/quorate/pve/password"
	second := w.newRun("")
	second.Name = "north"

	old := w.read(file)
	must(t, w.Remove(file))
	w.SetUnit("quorate@pve", machine.UnitState{Exists: true, Active: true})
	must(t, w.attempt(second, (*Run).Connect)())
	w.wantOnlyPassword(old)

	old = w.read(file)
	w.write(file, "a password of my own\n", 0o600)
	for node := 1; node <= 3; node++ {
		must(t, w.clusters[0].SetNodeDown(node, true))
	}
	out, _ := w.try(w.newRun(""), (*Run).Connect)
	wantText(t, out, "Up to date: north.")
	w.wantOnlyPassword(old)
}

func TestThePasswordOfAFurtherClusterDoesNotOpenAFirstPageThatIsRepaired(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.connectAnother("north")

	must(t, w.Remove("/etc/quorate/pve/page.pem"))
	wantText(t, w.connect(w.host(1)), "The password is in /etc/quorate/pve/password.")
	w.wantOnlyPassword(w.read("/etc/quorate/north/password"))
}

// addByHand adds a cluster, and an instance for it that has no record. It returns the address of a node.
func (w *world) addByHand(name, clusterName string) string {
	c := w.addCluster(pvesim.Options{Nodes: 2, ClusterName: clusterName})
	c.AddUser("monitor@pve", "")
	must(w.t, c.Grant("/", "monitor@pve", "PVEAuditor"))
	token, err := c.AddToken("monitor@pve", "quorate", false)
	must(w.t, err)

	i, node := instance{name: name}, hostOf(c.Node(1).Addr())
	w.write(i.file(tokenName), token+"\n", 0o600)
	w.write(i.file(caName), string(c.CAPEM()), 0o600)
	flags := "--pve.url=%s\n--pve.ca-file=ca.pem\n--pve.token-file=token\n--web.listen-address=:%d\n"
	w.write(i.file(flagsName), fmt.Sprintf(flags, node, testkit.Port(w.t)), 0o600)
	return node
}

func TestTheNameOfAnInstanceCountsBeforeThatOfAnotherCluster(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	w.connect(w.addByHand("office", "pve"))

	must(t, os.Remove(w.Path("/etc/quorate/pve/alerts.yaml")))
	wantText(t, w.connect(""), "write examples of own limits and exceptions to /etc/quorate/pve/alerts.yaml")

	r := w.newRun("")
	advice.Follow(t, "with --name: office or lab1", w.attempt(r, (*Run).Remove), func(advice.Reason) { r.Name = "pve" })
	if w.Exists(instance{name: "pve"}.recordFile()) || !w.Exists(instance{name: "office"}.recordFile()) {
		t.Error("the wrong instance is removed")
	}
}

func TestATakeoverDoesNotReplaceAClusterOfTheSameName(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))

	r := w.newRun(w.addByHand("office", "lab1"))
	advice.Follow(t, "to name this one after its instance", w.attempt(r, (*Run).Connect), func(reason advice.Reason) { r.Name = reason.Value("--name") })
	w.wantLinks("pve", "", "office")
}
