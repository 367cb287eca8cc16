package stack_test

import (
	"net/http"
	"net/http/httptest"
	"os"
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
