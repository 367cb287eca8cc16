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

// releasedFingerprints has the fingerprint of each inhibition rule of the releases whose manual told users to copy them.
//
//go:embed released.txt
var releasedFingerprints string

func fingerprint(rule *yaml.Node) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(yamledit.Canonical(rule))))
}

// commentOutPasted disables unchanged copies of our inhibition rules. Old ones suppress alerts that must now be sent.
func commentOutPasted(text []byte, example *yaml.Node) ([]byte, int, error) {
	known := strings.Fields(releasedFingerprints)
	for _, rule := range yamledit.Items(example, "inhibit_rules") {
		known = append(known, fingerprint(rule))
	}
	return yamledit.CommentOut(text, []string{"inhibit_rules"}, func(rule *yaml.Node) bool {
		return slices.Contains(known, fingerprint(rule))
	})
}
