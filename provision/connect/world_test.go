package connect

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/machinesim"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/cli"
	"github.com/quorate/quorate/provision/connect/machine"
)

const rootPassword = "root-password-of-the-test"

// The examples have host names, for which no test may ask the name server of this machine.
func TestMain(m *testing.M) {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("the tests have no name server")
	}}
	m.Run()
}

// A world is a simulated machine, and the clusters that it reaches. Its Prometheus runs elsewhere.
type world struct {
	*machinesim.Sim
	t        *testing.T
	clock    *skippingClock
	clusters []*pvesim.Cluster
	port     int
	program  string
	password string // that the user types

	forwardedAPI string // answers in the place of the API of the node to which SSH leads; can be ""

	intercept func(pvesim.ShellCommand, func() pvesim.Reply) pvesim.Reply // gets the commands of SSH; can be nil
	kill      context.CancelFunc                                          // ends the current run

	logins  int                          // over SSH
	loaded  map[string]map[string]string // by unit: the files of its directory at its start
	servers map[string]*http.Server
	output  string // of all runs
}

// A skippingClock makes each sleep end at once.
type skippingClock struct {
	mu    sync.Mutex
	ahead time.Duration
}

func (c *skippingClock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.ahead)
}

func (c *skippingClock) Sleep(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead += d
	return ctx.Err()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{
		Sim: machinesim.New(t), t: t, clock: &skippingClock{}, port: testkit.Port(t), password: rootPassword,
		program: filepath.Join(t.TempDir(), "quorate"), loaded: map[string]map[string]string{}, servers: map[string]*http.Server{},
	}
	w.Clock = w.clock
	w.OnUnit = w.runUnit
	must(t, os.WriteFile(w.program, []byte("the program"), 0o755))
	w.write("/proc/sys/kernel/hostname", "Watch.example.org\n", 0o644)
	w.addCluster(pvesim.Options{})
	return w
}

func (w *world) addCluster(opt pvesim.Options) *pvesim.Cluster {
	opt.Start = time.Now()
	opt.RootPassword = rootPassword
	opt.Seed = uint64(len(w.clusters))
	opt.Intercept = func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		if w.intercept == nil {
			return simulate()
		}
		return w.intercept(c, simulate)
	}
	c, err := pvesim.New(opt)
	must(w.t, err)
	w.t.Cleanup(c.Close)
	must(w.t, c.ServeSSH())
	w.clusters = append(w.clusters, c)
	return c
}

// host returns the address of node i of the first cluster.
func (w *world) host(i int) string { return hostOf(w.clusters[0].Node(i).Addr()) }

func (w *world) write(path, text string, mode fs.FileMode) {
	must(w.t, w.Write(machine.File{Path: path, Data: []byte(text), Mode: mode}))
}

func (w *world) read(path string) string {
	data, err := w.Read(path)
	must(w.t, err)
	return string(data)
}

// files returns the mode and the content of each file below a directory, without those in /run.
func (w *world) files(dir string) map[string]string {
	all := map[string]string{}
	must(w.t, filepath.WalkDir(w.Path(dir), func(path string, e fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, w.Root)
		if err != nil || e.IsDir() || strings.HasPrefix(name, "/run/") {
			return err
		}
		info, err := e.Info()
		if err == nil {
			all[name] = info.Mode().String() + " " + w.read(name)
		}
		return err
	}))
	return all
}

// runUnit plays the exporter, which reads its files only at its start.
func (w *world) runUnit(verb, unit string) error {
	if old := w.servers[unit]; old != nil {
		_ = old.Close()
	}
	delete(w.loaded, unit)
	if verb == "stop" {
		return nil
	}

	i := instance{name: strings.TrimPrefix(unit, "quorate@")}
	w.loaded[unit] = w.files(i.dir())
	flags := w.flagsOf(w.read(i.file(flagsName)))
	if flags.value(flagWebConfig) == "" {
		return nil
	}

	pair, err := tls.LoadX509KeyPair(w.Path(i.file(secure.PageKeyPair)), w.Path(i.file(secure.PageKeyPair)))
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1"+flags.value(flagListen))
	if err != nil {
		return err
	}
	format := nodestatus.Format
	if w.read(programFile) == "0.15.0" {
		format = 1
	}
	server := &http.Server{ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(out).Encode(nodestatus.Answer{
			Format: format,
			Risks:  []cluster.Problem{{Text: "these guests have no backup", Guests: []cluster.Guest{{ID: "vm:100", Name: "mail"}}}},
		})
	})}
	w.servers[unit] = server
	w.t.Cleanup(func() { _ = server.Close() })
	go func() { _ = server.Serve(tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{pair}})) }()
	return nil
}

func (w *world) logIn(_ context.Context, node string) (*nodes.Fleet, error) {
	w.logins++
	host := nodes.Host{Name: node, SSH: testkit.Address(w.t)}
	for _, c := range w.clusters {
		for i := 1; i <= c.Size(); i++ {
			if n := c.Node(i); hostOf(n.Addr()) == node {
				host.API = cmp.Or(w.forwardedAPI, n.Addr())
				host.SSH = n.SSHAddr()
				host.HostKey = n.SSHHostKey()
			}
		}
	}
	return nodes.NewFleet(nodes.FleetConfig{
		Hosts: []nodes.Host{host},
		Via:   nodes.ViaSSH,
		User:  "root@pam",
		SSH:   nodes.SSHConfig{User: "root", Password: w.password},
	})
}

// serveProgram has the flags of `quorate serve` that the tests use.
func serveProgram() cli.Program {
	serve := &cli.Command{Path: "quorate serve", Flags: []cli.Flag{{Name: "pve.skip-smart"}}}
	for _, name := range append(exclusiveFlags(), flagURL, flagFingerprint, flagPrometheus) {
		serve.Flags = append(serve.Flags, cli.Flag{Name: name[2:], Value: "VALUE", Repeated: true, Check: func(string) error { return nil }})
	}
	return cli.Program{Root: &cli.Command{Path: "quorate", Commands: []*cli.Command{serve}}}
}

func (w *world) flagsOf(text string) flagsFile {
	w.t.Helper()
	f, err := w.newRun("").readFlags(instance{name: firstInstance}, []byte(text))
	must(w.t, err)
	return f
}

// newRun returns a run with --yes.
func (w *world) newRun(node string) *Run {
	return &Run{
		Request: Request{Node: node, Prometheus: "http://127.0.0.1:1"},
		Machine: w.Machine, Program: w.program, Commands: serveProgram(), FirstPort: w.port, LogIn: w.logIn, Redact: &ui.Redactor{}, Err: io.Discard,
		LookupHost: func(_ context.Context, host string) ([]string, error) {
			return nil, &net.DNSError{Name: host, IsNotFound: true}
		},
		ConfirmKeys: func(keys []nodes.HostKey) error { return &nodes.UnknownHostsError{Keys: keys} },
	}
}

// try returns the result and the error of a run.
func (w *world) try(r *Run, command func(*Run, context.Context) (int, error)) (string, error) {
	var out, progress bytes.Buffer
	run := *r
	run.Out = &out
	if run.Err == io.Discard {
		run.Err = &progress
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	w.kill = cancel
	_, err := command(&run, ctx)

	w.output += out.String() + progress.String()
	if err != nil {
		w.output += err.Error()
	}
	return out.String(), err
}

func (w *world) connect(node string) string {
	w.t.Helper()
	out, err := w.try(w.newRun(node), (*Run).Connect)
	if err != nil {
		w.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

func (w *world) remove(node string) string {
	w.t.Helper()
	out, err := w.try(w.newRun(node), (*Run).Remove)
	if err != nil {
		w.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// pvesh runs a command on the first node, and returns its output.
func (w *world) pvesh(arguments string) string {
	_, out, _ := w.clusters[0].RunCommand(1, "pvesh "+arguments+" --output-format json", "")
	return out
}

func (w *world) tokens() string { return w.pvesh("get /access/users/monitor@pve/token") }

// wantWorking checks that an instance runs with the files that it has now, and that its token works at each of so many URLs.
func (w *world) wantWorking(name string, urls int) {
	w.t.Helper()
	i, err := w.newRun("").readInstance(name)
	must(w.t, err)
	if state, _ := w.Unit(w.t.Context(), i.unit()); !state.Enabled || !state.Active {
		w.t.Errorf("%s is %+v", i.unit(), state)
	}
	wantSameFiles(w.t, w.loaded[i.unit()], w.files(i.dir()))

	access, err := openToken(w.t.Context(), i.token, i.flags.values(flagURL), trustOf(i.flags, i.ca))
	must(w.t, err)
	defer access.close()
	if all := i.flags.values(flagURL); len(access.nodeAt) != urls || len(all) != urls {
		w.t.Errorf("of the URLs %v, these answer: %v; want %d", all, access.nodeAt, urls)
	}
}

func wantSameFiles(t *testing.T, got, want map[string]string) {
	t.Helper()
	all := maps.Clone(want)
	maps.Copy(all, got)
	for path := range all {
		if got[path] != want[path] {
			t.Errorf("%s is\n%.600s\nwant\n%.600s", path, got[path], want[path])
		}
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

// userToken creates a token as the manual's steps by hand do.
func (w *world) userToken() string {
	c := w.clusters[0]
	c.AddUser("monitor@pve", "")
	must(w.t, c.Grant("/", "monitor@pve", "PVEAuditor"))
	token, err := c.AddToken("monitor@pve", "quorate", false)
	must(w.t, err)
	return token
}

// installByHand leaves what the steps of 0.14.0 left, with the URLs of only two nodes.
func (w *world) installByHand() {
	w.write("/etc/quorate/pve/token", w.userToken()+"\n", 0o644)
	w.write("/etc/quorate/pve/token.old", "monitor@pve!old=1234\n", 0o644)
	w.write("/etc/quorate/pve/ca.pem", string(w.clusters[0].CAPEM()), 0o640)
	w.write("/etc/quorate/pve/flags", "# my nodes\n--pve.url=https://"+w.host(1)+":8006\n--pve.url "+w.host(2)+"\n--pve.skip-smart\n"+
		"--pve.ca-file=ca.pem\n--pve.token-file=token\n--web.listen-address=localhost:"+strings.Split(testkit.Address(w.t), ":")[1]+"\n", 0o600)
	must(w.t, os.Chmod(w.Path("/etc/quorate/pve"), 0o700))
	w.write(programFile, "0.14.0", 0o755)
	w.write(unitFile, "the unit of 0.14.0", 0o644)
	w.SetUnit("quorate@pve", machine.UnitState{Exists: true, Enabled: true, Active: true})
}
