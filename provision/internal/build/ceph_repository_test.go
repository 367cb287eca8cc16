package build

import "testing"

// pveceph install refuses the value manual before 9.0.11.
func TestTheRepositoryManualNeedsProxmoxVE91(t *testing.T) {
	for version, want := range map[string]string{"8.4.14": "test", "9.0.3": "test", "9.1.1": "manual", "10.0.1": "manual"} {
		o := opOn(t, replies{
			"/version":                     `{"version":"` + version + `"}`,
			"/nodes/pve1/apt/repositories": `{"standard-repos":[{"handle":"ceph-squid-enterprise","status":0},{"handle":"ceph-squid-test","status":1}]}`,
		}, nil)
		o.Spec.Spec.PVE.Repository = "leave"
		if have, err := cephRepository(o, "pve1", "squid"); err != nil || have != want {
			t.Errorf("%s: %q, %v; want %q", version, have, err, want)
		}
	}
}
