package verdict

import (
	"strings"

	"github.com/quorate/quorate/internal/cluster"
)

// keyTypeProblems combines all health checks about insecure types of cephx keys into one problem.
func keyTypeProblems(c *cluster.Ceph) []cluster.Problem {
	var codes []string
	for _, k := range c.Checks {
		if !k.Muted && k.Definition().KeyType {
			codes = append(codes, k.Code)
		}
	}
	if codes == nil {
		return nil
	}
	text := "Ceph uses or allows keys of an insecure type: " + strings.Join(codes, ", ")
	return []cluster.Problem{{Code: cluster.CephKeysInsecure, Severity: cluster.Warning, Subject: "Ceph", Text: text}}
}

// onlyKeyTypeErrors reports whether the health checks about the types of cephx keys are the only reason for HEALTH_ERR.
func onlyKeyTypeErrors(c *cluster.Ceph) bool {
	found := false
	for _, k := range c.Checks {
		if k.Error && k.IsOwnProblem() {
			return false
		}
		if k.Error && k.Definition().KeyType {
			found = true
		}
	}
	return found
}
