package cluster

import (
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// Blocks reports whether the check stops operations: it is not muted, and not only about the types of keys.
func (k Check) Blocks() bool { return !k.Muted && !pve.IsKeyTypeCheck(k.Code) }

// keyTypeProblems is one problem for all checks about the types of keys.
func (c *Ceph) keyTypeProblems() []Problem {
	var codes []string
	for _, k := range c.Checks {
		if !k.Muted && pve.IsKeyTypeCheck(k.Code) {
			codes = append(codes, k.Code)
		}
	}
	if codes == nil {
		return nil
	}
	text := "Ceph uses or allows keys of an insecure type: " + strings.Join(codes, ", ")
	return []Problem{{Code: CephKeysInsecure, Severity: Warning, Subject: "Ceph", Text: text}}
}

// onlyKeyTypeErrors reports whether checks about the types of keys are the only reason for the status HEALTH_ERR.
func (c *Ceph) onlyKeyTypeErrors() bool {
	found := false
	for _, k := range c.Checks {
		if k.Error && k.Blocks() {
			return false
		}
		if k.Error && pve.IsKeyTypeCheck(k.Code) {
			found = true
		}
	}
	return found
}
