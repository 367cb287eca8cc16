package stack_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// requireLogin gives the user's service the login admin:secret, and waits until it has started.
func (d *debian) requireLogin(unit string) {
	d.t.Helper()
	file := "/etc/prometheus/" + unit + "-web.yml"
	text := "basic_auth_users: {admin: '" + string(must(bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost))) + "'}\n"
	d.write(file, text)
	d.write(d.Path(file), text) // the arguments have the path for the daemon
	d.edit("/etc/default/"+unit, `ARGS="`, `ARGS="--web.config.file=`+d.Path(file)+" ")
	if err := d.onUnit("restart", unit); err != nil {
		d.t.Fatal(err)
	}
}

func (d *debian) awaitReady(unit string) {
	d.t.Helper()
	testkit.Poll{Every: 200 * time.Millisecond, Limit: time.Minute}.Until(d.t, "the start of "+unit, func() bool {
		answer, err := http.Get("http://admin:secret@" + d.address(unit) + "/-/ready")
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	})
}

func TestAFailedReloadFailsTheRunUntilItIsRepaired(t *testing.T) {
	testkit.Slow(t)
	for _, c := range []struct {
		unit, file string
		hasLogin   bool
	}{
		{prometheus, "/etc/prometheus/mine.yml", false},
		{prometheus, "/etc/prometheus/mine.yml", true},
		{alertmanager, "/etc/prometheus/mine.tmpl", false},
		{alertmanager, "/etc/prometheus/mine.tmpl", true},
	} {
		t.Run(fmt.Sprint(c.unit, " login=", c.hasLogin), func(t *testing.T) {
			t.Parallel()
			d := newDebian(t).withTools()
			d.hasDaemons = true
			d.write("/etc/prometheus/mine.tmpl", "")
			d.installTheirs(prometheus, withOwnRules(d, theirPrometheus))
			d.installTheirs(alertmanager, "templates: [mine.tmpl]\nroute: {receiver: team}\nreceivers: [{name: team}]\n")
			if c.hasLogin {
				d.requireLogin(c.unit)
			}
			d.awaitReady(prometheus)
			d.awaitReady(alertmanager)

			working := d.read(c.file)
			d.write(c.file, "{{ broken")
			run := d.cluster("pve", testkit.Port(t), "ntfy://"+testkit.Address(t)+"/topic?scheme=http")
			_, _, err := d.apply(run, -1)
			wantText(t, fmt.Sprint(err), "it has refused its files", "journalctl -e -u "+c.unit+"`")
			wantNoText(t, strings.Join(d.Commands(), "\n"), "systemctl restart") // it would not start again

			d.write(c.file, working)
			wantText(t, d.connect(run), "reload "+c.unit+"\n")
		})
	}
}

func TestThePrintedCommandSendsTheTestMessageThroughALogin(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	d.hasDaemons = true
	var got inbox
	services := httptest.NewServer(&got)
	defer services.Close()
	d.installTheirs(prometheus, withOwnRules(d, strings.Replace(theirPrometheus, "['ALERTMANAGER']\n",
		"['ALERTMANAGER']\n    basic_auth: {username: admin, password: secret}\n", 1)))
	d.edit(prometheusYML, "localhost:9100", testkit.Address(t))
	d.installTheirs(alertmanager, "route: {receiver: team}\nreceivers: [{name: team}]\n")
	for _, unit := range []string{prometheus, alertmanager} {
		d.requireLogin(unit)
		d.awaitReady(unit)
	}

	var quorum atomic.Int32
	quorum.Store(1)
	port, ca := startExporter(t, "password-of-pve", &quorum)
	run := d.cluster("pve", port, "ntfy://"+services.Listener.Addr().String()+"/topic?scheme=http")
	run.CA = []byte(ca)
	d.connect(run)

	out := strings.ReplaceAll(d.finish(run, true), "USER:PASSWORD", "admin:secret")
	urls := regexp.MustCompile("`quorate check --prometheus (\\S+) --alertmanager (\\S+) --test-alert`").FindStringSubmatch(out)
	if urls == nil {
		t.Fatalf("no command:\n%s", out)
	}
	if report := must(promcheck.Run(t.Context(), prom.Direct(urls[1], urls[2]), true, func(string) {})); !report.OK() {
		t.Fatalf("%v", report.Items)
	}
	got.await(t, "Test alert of Quorate")
}
