package provisionproof

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// threeOfFour builds the home lab with Ceph squid. It returns a World whose file has a fourth machine, and the line release.
func threeOfFour(t *testing.T, release, fourthHas string) *World {
	t.Helper()
	text, err := os.ReadFile("../../../examples/homelab.yaml")
	if err != nil {
		t.Fatal(err)
	}
	parse := func(release, moreNodes string) *spec.Cluster {
		edited := strings.NewReplacer("    release: tentacle\n", release, "\n  ceph:\n", moreNodes+"\n  ceph:\n").Replace(string(text))
		c, err := spec.Parse("homelab.yaml", []byte(edited))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	four := parse(release, `    - name: pve4
      management: 10.0.10.14
      nics: {mgmt: {address: 10.0.10.14, port: eno1}, storage: {address: 10.0.100.14, port: eno2}}
      osds: *disks
`)
	w, err := NewWorld(four, pvesim.V93, func(o *pvesim.Options) { o.Machines[3].Ceph = fourthHas })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	w.Spec = parse("    release: squid\n", "")
	w.Spec.Spec.Monitoring.Exporter.Secure = new(false) // these tests are not about TLS
	apply(t, w)
	w.Spec = four
	return w
}

func TestANewNodeGetsTheCephReleaseOfTheCluster(t *testing.T) {
	testkit.Slow(t)
	w := threeOfFour(t, "", "")
	before := len(w.Writes())

	remove := w.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/*/ceph/mon", Status: 403, Reason: "Permission check failed"})
	w.Target = []string{"repositories", "ceph-install"}
	if _, err := w.Apply(t.Context(), nil); err == nil || len(w.Writes()) > before {
		t.Errorf("the monitors cannot be read: error %v, writes %q", err, w.Writes()[before:])
	}
	remove()

	w.Target = nil
	run := apply(t, w)
	var plan strings.Builder
	if err := run.Result.Plan.WriteText(&plan, false); err != nil {
		t.Fatal(err)
	}
	if text := plan.String(); !strings.Contains(text, "pve4: enable the repository ceph-squid-") || strings.Contains(text, "tentacle") {
		t.Errorf("the plan:\n%s", text)
	}
	if writes := w.Writes()[before:]; !slices.Contains(writes, "SSH pveceph install --repository no-subscription --version squid") {
		t.Errorf("squid was not installed: %q", writes)
	}
}

func TestCephReleasesAreNotMixed(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct{ name, release, fourthHas, want string }{
		{"the file names another release", "    release: tentacle\n", "", "the file has release: tentacle, but the cluster runs Ceph squid"},
		{"the new node has other packages", "", "tentacle", "the cluster runs Ceph squid; install this release on the node"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := threeOfFour(t, tt.release, tt.fourthHas)
			w.Options.Nodes = []string{"pve4"} // so the packages of the members do not stop the run
			run, err := w.Apply(t.Context(), nil)
			if err == nil || !strings.Contains(err.Error(), tt.want) || run.Writes > 0 {
				t.Errorf("%d writes, error %v; want none, and %q", run.Writes, err, tt.want)
			}
		})
	}
}

func TestTheManagersNeedNotIncludeTheFirstMonitor(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	w.Spec.Spec.Ceph.Managers = []string{"pve2", "pve3"}
	apply(t, w)
}
