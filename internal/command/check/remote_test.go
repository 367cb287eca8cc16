package check

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/exporter-toolkit/web"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// remoteProgram returns the settings of an exporter that reads a simulated node with a token. The certificate of the API ends at notAfter.
func remoteProgram(t *testing.T, notAfter time.Time, listen string) exporter.Program {
	t.Helper()
	_, p := simulateRemote(t, notAfter, listen)
	return p
}

// simulateRemote is remoteProgram, and also returns the simulated node.
func simulateRemote(t *testing.T, notAfter time.Time, listen string) (*pvesim.Cluster, exporter.Program) {
	t.Helper()
	return simulateRemoteWithCA(t, testkit.NewCA(t), notAfter, listen)
}

func simulateRemoteWithCA(t *testing.T, ca *testkit.CA, notAfter time.Time, listen string) (*pvesim.Cluster, exporter.Program) {
	t.Helper()
	sim, err := pvesim.New(pvesim.Options{Nodes: 1, Standalone: true, Start: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: sim.Node(1).Addr()})
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	api := httptest.NewUnstartedServer(proxy)
	api.TLS = &tls.Config{Certificates: []tls.Certificate{ca.Certificate(t, notAfter)}}
	api.StartTLS()
	t.Cleanup(api.Close)

	caFile := filepath.Join(t.TempDir(), "ca.pem")
	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	if err := errors.Join(err, sim.Grant("/", "monitor@pve", "PVEAuditor"), os.WriteFile(caFile, ca.PEM, 0o600)); err != nil {
		t.Fatal(err)
	}

	switches := map[string]*exporter.Switch{}
	for _, c := range collector.Specs() {
		switches[c.Name] = &exporter.Switch{On: c.Name == "pve", Asked: c.Name == "ceph"}
	}
	return sim, exporter.Program{
		Sources:    exporter.Config{PVE: exporter.PVEConfig{URLs: []string{api.URL}, Token: pve.NewSecret(token), CAFile: caFile}},
		Collectors: switches,
		Clusters:   collector.ScopeAll,
		Web:        &web.FlagConfig{WebListenAddresses: &[]string{listen}, WebConfigFile: new("")},
	}
}

func wantFailedItems(t *testing.T, p exporter.Program, want ...string) {
	t.Helper()
	r, err := Here(t.Context(), p)

	var failed []string
	for _, item := range r.Items {
		if item.State == Failed {
			failed = append(failed, item.Name)
		}
	}
	if err != nil || !slices.Equal(failed, want) {
		t.Errorf("want the failed items %q, got %v:\n%s", want, err, r.Text())
	}
}

func TestOffTheNodesACertificateThatExpiresSoonFails(t *testing.T) {
	wantFailedItems(t, remoteProgram(t, time.Now().AddDate(0, 0, 2), testkit.Address(t)), "certificate of the API")
	wantFailedItems(t, remoteProgram(t, time.Now().AddDate(1, 0, 0), testkit.Address(t)))
}

func TestOffTheNodesARunningExporterThatDoesNotReadTheClusterFails(t *testing.T) {
	const success = "quorate_scrape_collector_success"
	for name, tt := range map[string]struct {
		metrics string
		failed  []string
	}{
		"it reads the API":      {success + `{collector="pve"} 1` + "\n" + `pve_up{id="node/a"} 1`, nil},
		"its token is rejected": {success + `{collector="pve"} 0` + "\nquorate_remote_up 0", []string{"Proxmox VE's API"}},
		"it has no token":       {success + `{collector="corosync"} 1`, []string{"Proxmox VE's API"}},
	} {
		t.Run(name, func(t *testing.T) {
			running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/-/scraped" {
					fmt.Fprintln(w, time.Now().Format(time.RFC3339), "127.0.0.1")
					return
				}
				fmt.Fprintln(w, tt.metrics)
			}))
			defer running.Close()

			wantFailedItems(t, remoteProgram(t, time.Now().AddDate(1, 0, 0), running.Listener.Addr().String()), tt.failed...)
		})
	}
}

func TestOffTheNodesOnlyANewExporterMayBeUnscraped(t *testing.T) {
	for age, want := range map[time.Duration]Item{
		0: {Name: "Prometheus", State: Warning, Found: "the exporter has just started, and is not scraped yet; check again in a minute"},
		2 * time.Minute: {
			Name: "Prometheus", State: Failed, Found: "no Prometheus has scraped this exporter since it started",
			Repair: "read the log of the exporter, and check its job on the page Targets of your Prometheus",
		},
	} {
		running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/metrics" {
				fmt.Fprintln(w, "quorate_scrape_collector_success{collector=\"pve\"} 1\npve_up{id=\"node/a\"} 1\nquorate_remote_up 1")
				fmt.Fprintln(w, "process_start_time_seconds", time.Now().Add(-age).Unix())
			}
		}))
		defer running.Close()

		r, err := Here(t.Context(), remoteProgram(t, time.Now().AddDate(1, 0, 0), running.Listener.Addr().String()))
		if err != nil || !slices.Contains(r.Items, want) {
			t.Errorf("after %s, got %v:\n%s", age, err, r.Text())
		}
	}
}

func TestOffTheNodesNoAccessIsAWarningWithItsRepair(t *testing.T) {
	sim, p := simulateRemote(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	sim.AddUser("other@pve", "")
	err := errors.Join(
		sim.Grant("/vms/102", "monitor@pve", "NoAccess"),
		sim.Grant("/vms/102", "monitor@pve", "PVEAuditor"), // NoAccess cancels it
		sim.Grant("/storage/local", "monitor@pve", "NoAccess"),
		sim.Grant("/vms/103", "monitor@pve!quorate", "NoAccess"), // has no effect without privilege separation
		sim.Grant("/vms/104", "other@pve", "NoAccess"))
	if err != nil {
		t.Fatal(err)
	}

	r, err := Here(t.Context(), p)
	want := Item{
		Name: "rights of the token", State: Warning,
		Found: "the ACL hides /storage/local, /vms/102 from the token, so metrics and alerts are missing",
		Repair: "pveum acl delete /storage/local --roles NoAccess --users monitor@pve; " +
			"pveum acl delete /vms/102 --roles NoAccess --users monitor@pve   # on a node",
	}
	if err != nil || !slices.Contains(r.Items, want) {
		t.Errorf("got %v:\n%s", err, r.Text())
	}
	wantFailedItems(t, p)
}

func TestOffTheNodesRightsAreNotCompleteIfTheACLCannotBeRead(t *testing.T) {
	sim, p := simulateRemote(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	sim.Inject(pvesim.Rule{Path: "/access/acl", Status: 500})

	r, err := Here(t.Context(), p)
	isWarning := func(i Item) bool { return i.Name == "rights of the token" && i.State == Warning }
	if err != nil || !slices.ContainsFunc(r.Items, isWarning) {
		t.Errorf("got %v:\n%s", err, r.Text())
	}
}

func TestOffTheNodesAURLThatDoesNotAnswerIsAWarningWhileAnotherWorks(t *testing.T) {
	p := remoteProgram(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	off := testkit.Address(t)
	p.Sources.PVE.URLs = slices.Insert(p.Sources.PVE.URLs, 0, off)

	r, err := Here(t.Context(), p)
	isWarning := func(i Item) bool { return i.Name == off && i.State == Warning }
	if err != nil || !r.OK() || !slices.ContainsFunc(r.Items, isWarning) {
		t.Errorf("got %v:\n%s", err, r.Text())
	}
}

func TestOffTheNodesAURLThatIsNotTrustedFailsWhileAnotherWorks(t *testing.T) {
	sim, p := simulateRemote(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	p.Sources.PVE.URLs = append(p.Sources.PVE.URLs, sim.Node(1).Addr())

	wantFailedItems(t, p, sim.Node(1).Addr())
}

func TestOffTheNodesTheAPIAndHAFailIfNoURLAnswers(t *testing.T) {
	p := remoteProgram(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	off := testkit.Address(t)
	p.Sources.PVE.URLs = []string{off}
	p.Collectors["ha"].On = true

	wantFailedItems(t, p, off, "HA manager", "Proxmox VE's API")
}

func TestOffTheNodesACAFileWithoutEffectIsAWarning(t *testing.T) {
	p := remoteProgram(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	p.Sources.PVE.CAGiven = true
	empty := p.Sources.PVE.CAFile
	if err := os.WriteFile(empty, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	for file, want := range map[string]string{
		empty:          empty + " is empty, so this check uses the system's CAs",
		empty + ".old": empty + ".old does not exist, so this check uses the system's CAs",
		"":             "",
	} {
		p.Sources.PVE.CAFile = file
		r, err := Here(t.Context(), p)

		got := ""
		if i := slices.IndexFunc(r.Items, func(i Item) bool { return i.Name == "CA file" && i.State == Warning }); i >= 0 {
			got = r.Items[i].Found
		}
		if err != nil || got != want {
			t.Errorf("want the warning %q, got %v:\n%s", want, err, r.Text())
		}
	}
}

func TestURLsOfDifferentStandaloneHostsAreAWarning(t *testing.T) {
	alpha := remote.View{Quorate: true, Members: pve.Members{Node: "alpha"}}
	beta := remote.View{Quorate: true, Members: pve.Members{Node: "beta"}}
	if got := checkStandalone([]remote.View{alpha, alpha}); got != nil {
		t.Errorf("two URLs of one host give %v", got)
	}

	want := Item{"URLs", Warning, "alpha, beta are standalone hosts, and only one of them is read", "give each host its own exporter, and its own label cluster"}
	if got := checkStandalone([]remote.View{alpha, beta}); !slices.Equal(got, []Item{want}) {
		t.Errorf("two hosts give %v", got)
	}
}
