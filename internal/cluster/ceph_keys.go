package cluster

import (
	"strings"
)

// keyTypeProblems combines all health checks about insecure types of cephx keys into one problem.
func (c *Ceph) keyTypeProblems() []Problem {
	var codes []string
	for _, k := range c.Checks {
		if !k.Muted && k.definition().KeyType {
			codes = append(codes, k.Code)
		}
	}
	if codes == nil {
		return nil
	}
	text := "Ceph uses or allows keys of an insecure type: " + strings.Join(codes, ", ")
	return []Problem{{Code: CephKeysInsecure, Severity: Warning, Subject: "Ceph", Text: text}}
}

// onlyKeyTypeErrors reports whether the health checks about the types of cephx keys are the only reason for HEALTH_ERR.
func (c *Ceph) onlyKeyTypeErrors() bool {
	found := false
	for _, k := range c.Checks {
		if k.Error && k.isOwnProblem() {
			return false
		}
		if k.Error && k.definition().KeyType {
			found = true
		}
	}
	return found
}
