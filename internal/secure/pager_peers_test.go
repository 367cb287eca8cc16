package secure

import (
	"crypto/sha256"
	"fmt"
	"testing"
)

// If the files changed with a release, an upgrade would separate the pagers until all of them have it.
func TestThePeerCertificatesDependOnlyOnTheLogin(t *testing.T) {
	sum := func(login string) string {
		ca, keyPair, err := PeerCertificates(login)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%.8x", sha256.Sum256(append(ca, keyPair...)))
	}
	if got, want := sum("one login"), "75312f4f13a40277"; got != want {
		t.Errorf("the files have the sum %s, want %s", got, want)
	}
	if sum("one login") == sum("another login") {
		t.Error("two clusters have the same files")
	}
}
