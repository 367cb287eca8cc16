package secure

import (
	"testing"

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
