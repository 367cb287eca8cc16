package stack_test

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
)

// asRoot returns a client that can read the password of Alertmanager.
func (d *debian) asRoot() prom.Client {
	p := prom.Direct("", "http://"+d.address(alertmanager))
	p.PasswordFiles = map[string]string{d.address(alertmanager): d.Path(pager.ConnectPasswordFile)}
	return p
}

func (d *debian) reload(unit string) {
	d.t.Helper()
	if err := d.onUnit("reload", unit); err != nil {
		d.t.Fatal(err)
	}
}

// wantMatchingLogin checks that Alertmanager requires the password that Prometheus sends.
func (d *debian) wantMatchingLogin() {
	d.t.Helper()
	wantText(d.t, d.read("/etc/default/"+alertmanager), "--web.config.file="+d.Path(webConfig))
	wantText(d.t, d.read(prometheusYML), "password_file: "+d.Path(pager.ConnectPasswordFile))

	_, hash, _ := strings.Cut(d.read(webConfig), "quorate-pager: ")
	if err := bcrypt.CompareHashAndPassword([]byte(strings.TrimSpace(hash)), []byte(d.read(pager.ConnectPasswordFile))); err != nil {
		d.t.Error(err)
	}
}

func TestALostPasswordOfAlertmanagerIsReplaced(t *testing.T) {
	d := newDebian(t)
	run := d.cluster("pve", 9921, topic)
	plan := d.connect(run)
	d.wantMatchingLogin()
	wantNoText(t, plan, d.read(pager.ConnectPasswordFile))

	for _, file := range []string{pager.ConnectPasswordFile, webConfig} {
		if err := os.Remove(d.Path(file)); err != nil {
			t.Fatal(err)
		}
		d.connect(run)
		d.wantMatchingLogin()
	}
}

func TestARunRepairsTheFilesOfTheLogin(t *testing.T) {
	d := newDebian(t)
	run := d.cluster("pve", 9921, topic)
	d.connect(run)
	before := d.files()

	d.write(webConfig, d.read(webConfig)+" alice: x\n")
	if err := os.Chmod(d.Path(pager.ConnectPasswordFile), 0o600); err != nil {
		t.Fatal(err)
	}
	d.connect(run)
	d.wantFiles(before)
}

func TestARemovalStopsPrometheusAlsoIfTheLoginWasTurnedOff(t *testing.T) {
	d := newDebian(t)
	d.connect(d.cluster("pve", 9921, topic))
	d.edit("/etc/default/"+alertmanager, " --web.config.file="+d.Path(webConfig), "")
	if err := d.onUnit("restart", alertmanager); err != nil {
		t.Fatal(err)
	}
	wantText(t, d.remove("pve", 9921), "stop and disable prometheus\n")
}

func TestTheCheckFailsIfAlertmanagerRejectsPrometheus(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	d.hasDaemons = true
	run := d.cluster("pve", 9921, "ntfy://"+testkit.Address(t)+"/topic?scheme=http")
	d.connect(run)

	// wantRejections restarts Prometheus, and checks it with and without --alertmanager.
	wantRejections := func(want int) {
		t.Helper()
		if err := d.onUnit("restart", prometheus); err != nil {
			t.Fatal(err)
		}
		p := d.asRoot()
		p.Prometheus = d.address(prometheus)
		for _, p.Alertmanager = range []string{"", p.Alertmanager} {
			testkit.Poll{Every: time.Second, Limit: time.Minute}.Eventually(t, func() error {
				report, err := promcheck.Run(t.Context(), p, false, func(string) {})
				if countItems(report, check.OK, " answers") != 1 || countItems(report, check.Failed, "Prometheus has none for it") != want {
					return fmt.Errorf("with --alertmanager %q, the check finds %v (%v)", p.Alertmanager, report.Items, err)
				}
				return nil
			})
		}
	}
	d.edit(prometheusYML, "      basic_auth: {username: quorate-pager", "      # basic_auth: {username: quorate-pager")
	wantRejections(1)

	advice.Follow(t, "lacks the login of Alertmanager", d.try(&run), func(r advice.Reason) {
		d.edit(prometheusYML, fmt.Sprintf("static_configs: [{targets: [%q]}]", d.address(alertmanager)), r.Command("{static_configs"))
	})
	wantRejections(0)
}

func countItems(report check.Report, state check.State, text string) (n int) {
	for _, item := range report.Items {
		if item.State == state && strings.Contains(item.Found, text) {
			n++
		}
	}
	return n
}

func TestALoginThatPrometheusWouldNotSendIsRefused(t *testing.T) {
	for name, edit := range map[string]*strings.Replacer{
		"another port":      strings.NewReplacer("      basic_auth:", "    - static_configs: [{targets: ['localhost:1']}]\n      basic_auth:"),
		"another directory": strings.NewReplacer("prometheus/quorate-alertmanager.password", "quorate-alertmanager.password"),
		"in a block":        strings.NewReplacer("  alertmanagers:\n", "  alertmanagers:\n    # BEGIN quorate\n", ".password}\n", ".password}\n    # END quorate\n"),
	} {
		t.Run(name, func(t *testing.T) {
			d := newDebian(t)
			run := d.cluster("pve", 9921, topic)
			d.connect(run)
			d.write(prometheusYML, edit.Replace(d.read(prometheusYML)))
			d.wantRefusal(run, "no alert would be sent")
		})
	}
}

func TestThePasswordFileCanBeRelative(t *testing.T) {
	d := newDebian(t).withTools()
	run := d.cluster("pve", 9921, topic)
	d.connect(run)
	d.edit(prometheusYML, d.Path(pager.ConnectPasswordFile), path.Base(pager.ConnectPasswordFile))
	d.reload(prometheus)
	d.connect(run)
	d.wantValid()
}

func TestAPrometheusThatHasLostTheLoginIsRefused(t *testing.T) {
	d := newDebian(t).withTools()
	run := d.cluster("pve", 9921, topic)
	d.connect(run)
	d.write(prometheusYML, "scrape_configs: [{job_name: am, basic_auth: {username: quorate-pager, password_file: "+pager.ConnectPasswordFile+"}}]\n")
	d.wantRefusal(run, "no alert would be sent")

	advice.Follow(t, "lacks the login of Alertmanager", d.try(&run), func(r advice.Reason) {
		d.write(prometheusYML, "alerting:\n  alertmanagers:\n    - "+r.Command("{static_configs")+"\n")
	})
	d.connect(run)
	d.wantMatchingLogin()
	d.wantValid()
}

func TestANewAlertmanagerAcceptsTheAlertsOfAnOwnPrometheus(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, theirPrometheus)
	run := d.cluster("pve", 9921, topic)
	wantText(t, d.connect(run), "Alertmanager gets no login")

	// A login that is added later gets its password file, without which Prometheus would send nothing.
	target := "['" + d.address(alertmanager) + "']\n"
	d.edit(prometheusYML, target, target+"    basic_auth: {username: quorate-pager, password_file: "+d.Path(pager.ConnectPasswordFile)+"}\n")
	d.reload(prometheus)
	wantText(t, d.connect(run), "write "+pager.ConnectPasswordFile, "requires this login only if")
	wantNoText(t, d.read("/etc/default/"+alertmanager), "--web.config.file")
}

func TestANewAlertmanagerGetsTheLoginThatAnOwnPrometheusSends(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus)
	run := d.cluster("pve", 9921, topic)
	plan, _, _ := d.apply(run, 0)
	entry := regexp.MustCompile("`({static_configs.*})`").FindStringSubmatch(plan)
	if entry == nil {
		t.Fatalf("the plan has no entry with the login:\n%s", plan)
	}

	d.edit(prometheusYML, "static_configs:\n    - targets: ['"+d.address(alertmanager)+"']", entry[1])
	wantNoText(t, d.connect(run), "gets no login")
	d.wantMatchingLogin()
	d.wantValid()
}

func TestGrafanaGetsThePasswordOfAlertmanagerFromAFileOfRoot(t *testing.T) {
	const envFile = "/etc/grafana/quorate-connect.env"
	d := newDebian(t)
	d.write("/etc/grafana/grafana.ini", "")
	d.SetUnit("grafana-server", machine.UnitState{Exists: true, Active: true})
	d.connect(d.cluster("pve", 9921, topic))

	password := d.read(pager.ConnectPasswordFile)
	wantText(t, d.files()[envFile], "-rw-------\nQUORATE_PAGER_PASSWORD="+password+"\n")
	wantText(t, d.read("/etc/systemd/system/grafana-server.service.d/quorate-connect.conf"), "EnvironmentFile=-"+envFile)
	wantText(t, d.read("/etc/grafana/provisioning/datasources/quorate-connect.yaml"), "basicAuthPassword: $QUORATE_PAGER_PASSWORD")
	wantText(t, strings.Join(d.Commands(), "\n"), "systemctl daemon-reload\nsystemctl restart grafana-server")

	d.remove("pve", 9921)
	if d.Exists(envFile) {
		t.Error("the removal left Grafana's copy of the password")
	}
}

func TestAnAlertmanagerThatOtherMachinesCanWriteToIsNamed(t *testing.T) {
	for host, isOpen := range map[string]bool{"": true, "0.0.0.0": true, "127.0.0.1": false} {
		d := newDebian(t)
		d.installTheirs(prometheus, theirPrometheus)
		d.installTheirs(alertmanager, theirAlertmanager)
		restartWith := func(old, host string) {
			d.edit("/etc/default/"+alertmanager, "web.listen-address="+old+":", "web.listen-address="+host+":")
			must(d.Run(t.Context(), "systemctl", "restart", alertmanager))
		}
		restartWith("127.0.0.1", host)

		run := d.cluster("pve", 9921, topic)
		if plan := d.connect(run); strings.Contains(plan, "can read and silence the alerts") != isOpen {
			t.Errorf("on the address %q:\n%s", host, plan)
		} else if isOpen {
			wantText(t, plan, "set --web.listen-address="+d.address(alertmanager)+" in ARGS in /etc/default/"+alertmanager)
			restartWith(host, "127.0.0.1")
			wantNoText(t, d.connect(run), "can read and silence the alerts")
		}
	}
}
