package backup

import (
	"strings"
	"testing"

	"filippo.io/age"
)

func TestNoErrorRepeatsASecretKey(t *testing.T) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	key := identity.String()
	public := identity.Recipient().String()
	secret := strings.TrimPrefix(key, "AGE-SECRET-KEY-")
	wantError := func(name string, err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(strings.ToUpper(err.Error()), secret) {
			t.Errorf("%s: got %v, want %q without the key", name, err, want)
		}
	}

	for name, text := range map[string]string{
		"the key":            key,
		"after a space":      " " + key,
		"in quotes":          `"` + key + `"`,
		"in lower case":      "'" + strings.ToLower(key) + "'",
		"the text of a file": "# public key: " + public + "\n" + key + "\n",
	} {
		_, err := Parse(t.TempDir(), 1, []string{text})
		wantError(name, err, "--for got a secret key")
		_, err = ReadKey(text)
		wantError(name, err, "looks like a secret key")
	}

	_, err = Parse(t.TempDir(), 1, []string{public, secret})
	wantError("without its prefix", err, "value 2 of --for is not a public key")
}
