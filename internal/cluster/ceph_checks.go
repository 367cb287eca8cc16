package cluster

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// FlagsCheck is the health check of Ceph for OSD flags.
const FlagsCheck = cephhealth.ClusterFlags

// Definition returns the entry of the check in Quorate's table of Ceph health checks.
func (k Check) Definition() cephhealth.Check { return cephhealth.CheckNamed(k.Code) }

// IsOwnProblem reports whether the check is listed as a problem of its own. Muted checks are not listed, and the checks about insecure
// types of cephx keys are combined into one problem.
func (k Check) IsOwnProblem() bool { return !k.Muted && !k.Definition().KeyType }

// Blocks reports whether the check stops operations.
func (k Check) Blocks() bool { return !k.Muted && k.Definition().Blocks(k.Error) }

// Explanation describes the check with Ceph's own message. A state that was built from metrics has no messages, so the text then comes from
// Quorate's table of health checks. For a check of CephFS, it returns the text of the table and Ceph's message.
func (k Check) Explanation() string {
	row := k.Definition()
	if row.CephFS && k.Message != "" {
		return row.Text + " (" + k.Message + ")"
	}
	return cmp.Or(k.Message, row.Text)
}

// HasCheck reports whether Ceph raises one of these health checks. Muted checks count, because muting does not change the effect on guests.
func (c *Ceph) HasCheck(codes ...string) bool {
	return c.Runs() && slices.ContainsFunc(c.Checks, func(k Check) bool { return slices.Contains(codes, k.Code) })
}

// Codes returns the codes of the health checks that make Ceph unhealthy. It omits muted checks, and those about the types of cephx keys.
func (c *Ceph) Codes() []string { return c.codesWhere(Check.IsOwnProblem) }

// BlockingCodes returns the codes of the health checks that stop operations.
func (c *Ceph) BlockingCodes() []string { return c.codesWhere(Check.Blocks) }

func (c *Ceph) codesWhere(is func(Check) bool) (codes []string) {
	for _, k := range c.Checks {
		if is(k) {
			codes = append(codes, k.Code)
		}
	}
	return codes
}

// HarmlessWarnings returns a sentence for each health check that makes Ceph unhealthy, but stops no operation.
func (c *Ceph) HarmlessWarnings() (all []string) {
	if !c.Runs() {
		return nil
	}
	for _, k := range c.Checks {
		if k.IsOwnProblem() && !k.Blocks() {
			all = append(all, "Ceph reports "+k.Code+": "+k.Explanation()+"; this does not stop the operation")
		}
	}
	return all
}
