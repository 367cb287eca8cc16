package cephconf

import (
	"encoding/base64"
	"math/rand/v2"
	"testing"
)

func TestKeysOfBothTypesAreReadFromAKeyring(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		for want, form := range map[KeyType]struct{ id, size byte }{AES: {1, 16}, AES256K: {2, 32}, "": {3, 32}} {
			raw := make([]byte, keyHeaderSize+form.size)
			for i := range raw {
				raw[i] = byte(random.Uint32())
			}
			copy(raw, []byte{form.id, 0})
			copy(raw[10:], []byte{form.size, 0})
			key := base64.StdEncoding.EncodeToString(raw)
			file, err := Parse([]byte("[client.quorate]\n\tkey = " + key + "\n\tcaps mon = \"allow r\"\n"))
			if got := file["client.quorate"]["key"]; err != nil || got != key || TypeOf(got) != want {
				t.Fatalf("%s: got %q of the type %q (%v), want %q", key, got, TypeOf(got), err, want)
			}
		}
	}
	for _, key := range []string{"", "AQ==", "AQ no key"} {
		if got := TypeOf(key); got != "" {
			t.Errorf("%q has the type %q", key, got)
		}
	}
}

func TestVersionsWithAES256K(t *testing.T) {
	for version, want := range map[string]bool{
		"": false, "dev": false, "16.2.15+ds-0+deb12u1": false, "18.2.8-pve1": false, "19.2.5-pve9": false, "20.2.3-pve1": false,
		"19.2.6-pve1": true, "19.2.10": true, "19.2.6-pve1~bpo12+1": true, "20.2.4-pve2": true, "21.1.0": true,
	} {
		if got := HasAES256K(version); got != want {
			t.Errorf("%q: got %v", version, got)
		}
	}
}
