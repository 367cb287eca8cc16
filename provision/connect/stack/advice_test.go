package stack_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
)

// try returns a run with the settings as they are when it is called.
func (d *debian) try(settings *stack.Settings) func() error {
	return func() error {
		_, _, err := d.apply(*settings, -1)
		return err
	}
}

func TestAdviceForAddresses(t *testing.T) {
	d := newDebian(t)
	run := d.cluster("pve", 9921)
	advice.Follow(t, "Alertmanager has no address for the alerts", d.try(&run), func(r advice.Reason) {
		run.Notify = []string{"ntfy://ntfy.example/topic"}
		r.Names("--notify")
	})

	const setup = machine.StateDir + "/stack/setup.json"
	d.write(setup, "{")
	advice.Follow(t, "connect each cluster again", d.try(&run), func(advice.Reason) {
		if err := d.Remove(setup); err != nil {
			t.Fatal(err)
		}
	})
}

func TestAdviceForAnotherPrometheus(t *testing.T) {
	d := newDebian(t)
	cockpit := httptest.NewServer(http.NotFoundHandler())
	defer cockpit.Close()
	d.ports[prometheus] = portOf(cockpit)
	d.listen(cockpit.Listener.Addr().String())
	run := d.cluster("pve", 9921, topic)
	advice.Follow(t, "does not answer as Prometheus does", d.try(&run), func(r advice.Reason) {
		r.Names("--prometheus")
		run.Prometheus = "http://prometheus.example:9090"
	})

	d = newDebian(t)
	run = d.cluster("pve", 9921, topic)
	d.connect(run)
	run.Prometheus = "http://prometheus.example:9090"
	advice.Follow(t, "but this run would use another", d.try(&run), func(r advice.Reason) {
		r.Command("quorate connect --remove")
		d.remove("pve", 9921)
	})
}

func TestAdviceForTheBundleOfTheUser(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	installBundle(d, bundle.Cluster{Name: "pve", Nodes: []string{"pve1", "pve2"}})
	run := d.cluster("pve", 9921)
	advice.Follow(t, "with other exporters: if this is another cluster", d.try(&run), func(r advice.Reason) {
		r.Names("--name")
		run.Cluster = "lab"
	})

	const core = "/etc/prometheus/quorate/rules/core.yaml"
	d.edit(core, "for: 15m", "for: 16m")
	advice.Follow(t, "must change, but you have edited", d.try(&run), func(r advice.Reason) { run.ReplaceRules = r.Names("--replace-rules") })
	wantText(t, d.read(core+".before-quorate"), "for: 16m")
}

func TestAdviceForAPatternThatWouldLoadTheCopyOfAnEditedCore(t *testing.T) {
	d := newDebian(t)
	installByHand(d)
	d.edit(prometheusYML, "- core.yaml", "- core.*")
	d.edit(coreYAML, "for: 15m", "for: 16m")

	run := d.cluster("pve", 9921)
	run.ReplaceRules = true
	advice.Follow(t, "would also load the copy", d.try(&run), func(advice.Reason) {
		if err := os.Rename(d.Path(coreYAML), d.Path("/etc/edited-core.yaml")); err != nil {
			t.Fatal(err)
		}
	})
	if d.read(coreYAML) != shippedCore() {
		t.Error("core.yaml is not the shipped one")
	}
}

func TestAdviceForServicesThatCannotBeUsed(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, "rule_files: [full.yaml]\n")
	d.write("/etc/prometheus/full.yaml", "groups: [{name: a, rules: [{record: quorate:node_up, expr: up}]}]\n")
	run := d.cluster("pve", 9921, topic)
	advice.Follow(t, "remove these rules", d.try(&run), func(advice.Reason) { d.write(prometheusYML, "rule_files: []\n") })

	d.SetUnit(prometheus, machine.UnitState{Exists: true})
	advice.Follow(t, "is installed, but does not run: start it", d.try(&run), func(advice.Reason) {
		must(d.Run(t.Context(), "systemctl", "start", prometheus))
	})
}

func TestAdviceForAPrometheusThatHasMovedIntoAContainer(t *testing.T) {
	container := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer container.Close()
	d := newDebian(t)
	d.ports[prometheus] = portOf(container)
	d.installTheirs(prometheus, withOwnRules(d, theirPrometheus))
	theirs := d.read(prometheusYML)
	run := d.cluster("pve", 9921, topic)
	d.connect(run)

	d.write("/proc/"+pidOf(prometheus)+"/cmdline", "/usr/bin/conmon\x00")
	before := len(d.Commands())
	advice.Follow(t, "but this run would use another", d.try(&run), func(r advice.Reason) {
		r.Command("quorate connect --remove")
		plan, _, err := d.applyRemoval(d.removal("pve", 9921), -1)
		wantText(t, fmt.Sprint(plan, err), "leave it to you to reload prometheus")
	})
	wantNoText(t, strings.Join(d.Commands()[before:], "\n"), "HUP")
	if d.read(prometheusYML) != theirs {
		t.Errorf("the entries are left:\n%s", d.read(prometheusYML))
	}
	wantText(t, d.finish(run, true), "--prometheus http://USER:PASSWORD@localhost:")
}

func TestAdviceToRenameTheMetricsOfASetupByHand(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	const job = "  - {job_name: quorate, static_configs: [{targets: ['localhost:9921']}]}\n"
	d.write(coreYAML, releasedCore())
	d.installTheirs(prometheus, strings.Replace(theirPrometheus, `# - "first_rules.yml"`, "- core.yaml", 1)+pveExporterJob+job)
	run := d.cluster("pve", 9921, topic)
	wantText(t, d.connect(run), "remove your copy of core.yaml from rule_files, and your job for Quorate")

	d.edit(prometheusYML, "  - core.yaml\n", "")
	d.edit(prometheusYML, regexp.MustCompile(`(?m)^.*job_name: quorate,.*\n`).FindString(d.read(prometheusYML)), "")
	d.connect(run)
	wantText(t, d.read(prometheusYML), "replacement: quorate_compat_$1")
	wantNoText(t, d.read(prometheusYML), "- core.yaml", `- "core.yaml"`)
}

func TestAdviceForAnEditedBundleInARemoval(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t)
	installBundle(d, bundle.Cluster{Name: "home", Nodes: []string{"pve1", "pve2"}})
	d.connect(d.cluster("pve", 9921))
	d.edit("/etc/prometheus/quorate/rules/core.yaml", "for: 15m", "for: 16m")

	removal := d.removal("pve", 9921)
	remove := func() error {
		_, _, err := d.applyRemoval(removal, -1)
		return err
	}
	advice.Follow(t, "must change, but you have edited", remove, func(r advice.Reason) { removal.ReplaceRules = r.Names("--replace-rules") })
}

func TestThePrintedEntriesForAlertmanagerSendOurAlerts(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, ansibleHead+theirPrometheus)
	d.installTheirs(alertmanager, ansibleHead+theirAlertmanager)
	d.connect(d.cluster("pve", 9921, topic))

	const copies = machine.StateDir + "/stack/for-alertmanager/"
	if err := os.CopyFS(d.Path("/etc/prometheus/templates"), os.DirFS(d.Path(copies+"templates"))); err != nil {
		t.Fatal(err)
	}
	d.write(alertmanagerYML, d.read(copies+"entries.yml"))
	d.edit(alertmanagerYML, "route:\n", "route:\n  receiver: team\n")
	d.edit(alertmanagerYML, "receivers:\n", "receivers:\n  - name: team\n")
	wantText(t, must(machine.Exec(t.Context(), "amtool", "check-config", d.Path(alertmanagerYML))), "SUCCESS")
	d.wantReceivers("quorate-critical", nodeDown...)
	d.wantReceivers("team", theirOutage...)
}

func TestAdviceToUpgradePrometheus(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus)
	d.Other = func(ctx context.Context, argv ...string) (string, error) {
		if slices.Contains(argv, "rules") {
			return "field keep_firing_for not found in type rulefmt.RuleNode", errors.New("exit status 1")
		}
		return d.run(ctx, argv...)
	}

	run := d.cluster("pve", 9921, topic)
	before := d.files()
	advice.Follow(t, "upgrade it to 2.42 or newer", d.try(&run), func(advice.Reason) {
		d.wantFiles(before)
		d.Other = d.run
	})
	d.wantValid()
}

func TestAdviceToAddTheGraceFlag(t *testing.T) {
	const note = " prevents that; it is not added"
	d := newDebian(t)
	d.installTheirs(prometheus, withOwnRules(d, theirPrometheus))
	flag := regexp.MustCompile(`(--\S+)` + note).FindStringSubmatch(d.connect(d.cluster("pve", 9921, topic)))
	if flag == nil {
		t.Fatal("the plan names no flag")
	}

	d.edit("/etc/default/prometheus", `ARGS="`, `ARGS="`+flag[1]+" ")
	must(d.Run(t.Context(), "systemctl", "restart", prometheus))
	wantNoText(t, d.connect(d.cluster("lab", 9931)), note)

	d.remove("lab", 9931)
	d.remove("pve", 9921)
	wantText(t, d.read("/etc/default/prometheus"), flag[1])
}
