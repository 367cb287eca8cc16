package secure

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredSecretsOpenWholeAndStillSign(t *testing.T) {
	text := stored.Read(t, "8a97bdc/quorate-secure.json")
	if SecretsFile != "/etc/pve/priv/quorate-secure.json" {
		t.Errorf("no release has stored the secrets in %s", SecretsFile)
	}
	secrets, err := ParseSecrets(string(text))
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, secrets)

	if !secrets.SignsAnyName() || !secrets.Covers(Node{Name: "pve9"}) {
		t.Error("this CA has no name constraints, so it must cover each node")
	}
}

// The CA of 0.14.0 is limited to pve1 to pve3.
func TestAStoredCASignsForANewNode(t *testing.T) {
	text := stored.Read(t, "24f8d7a6/quorate-secure.json")
	secrets, err := ParseSecrets(string(text))
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, secrets)

	added := nodeAt("pve4", "192.0.2.4")
	if !secrets.Covers(nodeAt("pve1", "192.0.2.1")) || secrets.Covers(added) {
		t.Fatal("this CA must cover pve1, and not pve4")
	}
	pair, err := secrets.KeyPair(added, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	withEachClient(t, func(t *testing.T, verify verifier) {
		if err := verify(t, secrets.Trusted(), pair.Data, ServerName); err != nil {
			t.Error(err)
		}
	})
}

// A new root would have to be imported again.
func TestAStoredRootStillServesBothCAs(t *testing.T) {
	root := Root(stored.Read(t, "20b01c6f/shared-ca.pem"))
	all := root.certificates()
	if len(all) != 3 || !all[0].Equal(root.newestFor(all[1])) || !all[0].Equal(root.newestFor(all[2])) {
		t.Errorf("the first of %d certificates has not signed two CAs", len(all))
	}
}
