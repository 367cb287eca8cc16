package stack_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
)

// storedDebian returns a machine with the files of Prometheus and Alertmanager from an archive, and with those that the runs have stored.
// Only the port of Alertmanager and the group of its file become those of the test.
func storedDebian(t *testing.T, archive string) *debian {
	d := newDebian(t)
	d.installTheirs(prometheus, "")
	d.installTheirs(alertmanager, "")
	local := strings.NewReplacer("localhost:9093", d.address(alertmanager), `"group": 0`, fmt.Sprint(`"group": `, os.Getgid()))

	for path, f := range stored.Machine(t, archive) {
		if strings.HasPrefix(path, "/etc/quorate/") || strings.Contains(path, "quorate@pve") || strings.Contains(path, "instance-") {
			continue
		}
		if err := d.Write(machine.File{Path: path, Data: []byte(local.Replace(f.Text)), Mode: f.Mode}); err != nil {
			t.Fatal(err)
		}
	}
	return d
}

// Runs have taken over a setup by hand, and have added an address and a heartbeat.
const storedConnected = "b245259e/connect.tar.gz"

func TestAStoredSetupIsRemovedWhole(t *testing.T) {
	d := storedDebian(t, storedConnected)
	want := d.files()
	for path := range want {
		if !strings.HasPrefix(path, "/etc/default/") && path != "/etc/os-release" {
			delete(want, path)
		}
	}
	for path, f := range stored.Machine(t, "24f8d7a6/by-hand.tar.gz") {
		if strings.HasPrefix(path, "/etc/prometheus/") {
			want[path] = f.Mode.String() + "\n" + strings.ReplaceAll(f.Text, "localhost:9093", d.address(alertmanager))
		}
	}

	d.remove("home", 9921)
	d.wantFiles(want)
}

func TestAStoredSetupKeepsItsAddressesAndItsCluster(t *testing.T) {
	d := storedDebian(t, storedConnected)
	password := d.read("/etc/prometheus/quorate@home.password")

	plan := d.connect(d.cluster("lab", 9931))
	wantNoText(t, plan, "you have edited", "quorate@home.pem", "replace /")
	wantText(t, d.read(alertmanagerYML), "ntfy.sh/k7Qw2xVb9LmZ", "http://192.0.2.90:9/beat")
	wantText(t, d.read(prometheusYML), "job_name: quorate@lab", "https://192.0.2.7:9921/", "quorate-heartbeat.yaml")
	if n := strings.Count(d.read(prometheusYML), "job_name: quorate@home"); n != 1 || d.read("/etc/prometheus/quorate@home.password") != password {
		t.Errorf("the stored cluster has %d jobs, or another password", n)
	}
	if d.read(coreYAML) != shippedCore() {
		t.Error("core.yaml is not the shipped one")
	}
}

// A run of 0.15.0 has installed both programs, with a login for Alertmanager.
const storedInstalled = "8f85599b/connect.tar.gz"

func TestAStoredInstallationKeepsItsLoginAndItsAddresses(t *testing.T) {
	const passwordFile = "/etc/prometheus/quorate-alertmanager.password"
	d := storedDebian(t, storedInstalled)
	password := d.read(passwordFile)

	plan := d.connect(d.cluster("lab", 9931))
	wantNoText(t, plan, "you have edited", "quorate@home.pem", "replace /")
	wantText(t, d.read(alertmanagerYML), "ntfy.sh/k7Qw2xVb9LmZ", "http://192.0.2.90:9/beat")
	wantText(t, d.read(prometheusYML), "job_name: quorate@home", "job_name: quorate@lab", passwordFile)
	if d.read(passwordFile) != password || d.read(coreYAML) != shippedCore() {
		t.Error("Alertmanager has another password, or core.yaml is not the shipped one")
	}
}

func TestAnUpgradeOfAStoredInstallationKeepsTheWayOfEachAlert(t *testing.T) {
	d := storedDebian(t, storedInstalled).withTools()
	d.connect(d.cluster("home", 9921))

	d.wantValid()
	wantText(t, must(machine.Exec(t.Context(), "amtool", "check-config", d.Path(alertmanagerYML))), "SUCCESS")
	d.wantReceivers("quorate-critical", nodeDown...)
	d.wantReceivers("quorate-warning", quorumRisk...)
	d.wantReceivers("quorate-heartbeat", "alertname=Heartbeat", "sender=quorate")
}

func TestAStoredSetupWithTeamsAndAlertsFilesOpensWhole(t *testing.T) {
	d := newDebian(t)
	text := stored.Read(t, "1355c151/setup.json")
	if err := d.Write(machine.File{Path: stack.SetupFile, Data: text, Mode: 0o600}); err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, json.RawMessage(must(stack.SetupStoredAgain(d.Machine))))
}
