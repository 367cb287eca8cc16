package check

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func itemNamed(t *testing.T, r Report, name string) Item {
	t.Helper()
	i := slices.IndexFunc(r.Items, func(item Item) bool { return item.Name == name })
	if i < 0 {
		t.Fatalf("no item %q in:\n%s", name, r.Text())
	}
	return r.Items[i]
}

func TestAShortLivedCertificateFailsOnlyIfItsRenewalIsOverdue(t *testing.T) {
	for age, want := range map[time.Duration]State{70 * time.Hour: OK, 140 * time.Hour: Failed} {
		issued := time.Now().Add(-age)
		if got := certificateItem(&x509.Certificate{NotBefore: issued, NotAfter: issued.Add(160 * time.Hour)}); got.State != want {
			t.Errorf("at the age of %s: got %+v, want %s", age, got, want)
		}
	}
}

func TestACopyOfTheCAThatEndsSoonIsAWarning(t *testing.T) {
	_, p := simulateRemoteWithCA(t, testkit.NewCAUntil(t, time.Now().AddDate(0, 0, 10)), time.Now().AddDate(1, 0, 0), testkit.Address(t))
	r, err := Here(t.Context(), p)
	if item := itemNamed(t, r, "CA file"); err != nil || item.State != Warning || !strings.Contains(item.Repair, "pve-root-ca.pem") {
		t.Errorf("got %+v and error %v", item, err)
	}
}

func TestTheRepairOfATokenWorksUnderEachPolicy(t *testing.T) {
	// The simulator has the API calls, but not pveum.
	asAPI := strings.NewReplacer(
		"pveum user token modify monitor@pve ", "pvesh set /access/users/monitor@pve/token/",
		"pveum user token add monitor@pve ", "pvesh create /access/users/monitor@pve/token/",
		"pveum user modify ", "pvesh set /access/users/",
		"pveum acl modify /", "pvesh set /access/acl --path /")

	for _, policy := range []string{"", "require-expiry=1", "max-lifetime=7776000", "disallow-expiry-extension=1",
		"disallow-expiry-extension=1,max-lifetime=7776000,require-privilege-separation=1"} {
		sim, p := simulateRemote(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
		run := func(command string) {
			if exit, _, stderr := sim.RunCommand(1, asAPI.Replace(command), ""); exit != 0 {
				t.Errorf("policy %q: %s: %s", policy, command, stderr)
			}
		}
		run(fmt.Sprint("pveum user token modify monitor@pve quorate --expire ", time.Now().AddDate(0, 0, 3).Unix()))
		if policy != "" {
			sim.SetTokenPolicy(policy)
		}

		r, err := Here(t.Context(), p)
		item := itemNamed(t, r, "API token")
		if err != nil || item.State != Failed {
			t.Fatalf("policy %q: got %+v and error %v", policy, item, err)
		}
		commands, _, _ := strings.Cut(item.Repair, "   #")
		for command := range strings.SplitSeq(commands, "; ") {
			run(command)
		}
	}
}
