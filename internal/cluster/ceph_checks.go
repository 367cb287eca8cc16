package cluster

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

func (k Check) definition() cephhealth.Check { return cephhealth.CheckNamed(k.Code) }

// isOwnProblem reports whether the check is a problem of its own: it is not muted, and not only about the types of keys.
func (k Check) isOwnProblem() bool { return !k.Muted && !k.definition().KeyType }

// Blocks reports whether the check stops operations.
func (k Check) Blocks() bool { return !k.Muted && k.definition().Blocks(k.Error) }

// explanation returns Ceph's own sentence about a health check, or ours: metrics have only the code.
func (k Check) explanation() string {
	row := k.definition()
	if row.CephFS && k.Message != "" {
		return row.Text + " (" + k.Message + ")"
	}
	return cmp.Or(k.Message, row.Text)
}

// checkAlert returns the alert that reports a health check, and its severity.
func checkAlert(k Check) (Code, Severity) {
	switch row := k.definition(); {
	case row.KeyType:
		return Code(row.Alert), Warning
	case row.Critical || k.Error:
		return cmp.Or(Code(row.Alert), CephHealthError), Critical
	default:
		return cmp.Or(Code(row.Alert), CephHealthWarning), Warning
	}
}

// hasCheck reports whether one of some health checks is raised. A muted one has the same effect on guests.
func (c *Ceph) hasCheck(codes ...string) bool {
	return c.Runs() && slices.ContainsFunc(c.Checks, func(k Check) bool { return slices.Contains(codes, k.Code) })
}

// Codes are the health checks that make Ceph unhealthy. Those that are muted or about the types of keys do not.
func (c *Ceph) Codes() []string { return c.codesWhere(Check.isOwnProblem) }

// BlockingCodes are the health checks that stop operations.
func (c *Ceph) BlockingCodes() []string { return c.codesWhere(Check.Blocks) }

func (c *Ceph) codesWhere(is func(Check) bool) (codes []string) {
	for _, k := range c.Checks {
		if is(k) {
			codes = append(codes, k.Code)
		}
	}
	return codes
}

// HarmlessWarnings has a sentence for each health check that makes Ceph unhealthy, but stops no operation.
func (c *Ceph) HarmlessWarnings() (all []string) {
	if !c.Runs() {
		return nil
	}
	for _, k := range c.Checks {
		if k.isOwnProblem() && !k.Blocks() {
			all = append(all, "Ceph reports "+k.Code+": "+k.explanation()+"; this does not stop the operation")
		}
	}
	return all
}
