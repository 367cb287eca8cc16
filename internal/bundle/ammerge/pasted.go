package ammerge

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// releasedFingerprints has the fingerprints of the inhibition rules of earlier releases. Their manuals told users to copy these rules.
//
//go:embed released.txt
var releasedFingerprints string

func fingerprint(rule *yaml.Node) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(yamledit.Canonical(rule))))
}

// commentOutPasted comments out the inhibition rules that the user has copied unchanged from any release of Quorate, and returns their
// number. They must not stay, because the rules of an earlier release can suppress alerts that this release must send.
func commentOutPasted(text []byte, shipped ...*yaml.Node) ([]byte, int, error) {
	known := strings.Fields(releasedFingerprints)
	for _, file := range shipped {
		for _, rule := range yamledit.Items(file, "inhibit_rules") {
			known = append(known, fingerprint(rule))
		}
	}
	return yamledit.CommentOut(text, []string{"inhibit_rules"}, func(rule *yaml.Node) bool {
		return slices.Contains(known, fingerprint(rule))
	})
}
