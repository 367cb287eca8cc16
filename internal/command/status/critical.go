package status

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// CriticalProblems reads the cluster for the plan or the result of an operation. It returns a sentence for each critical problem, and for
// each part that could not be read. It omits the problems in shown, which the caller has printed already.
func CriticalProblems(ctx context.Context, c *operation.Cluster, shown ...cluster.Problem) (sentences []string) {
	r, err := readReport(ctx, c, readForProblems, nil)
	if err != nil {
		return []string{"it is unknown whether the cluster has critical problems: " + err.Error()}
	}

	for _, p := range r.Details {
		isSame := func(o cluster.Problem) bool { return o.Code == p.Code && o.Subject == p.Subject }
		switch {
		case slices.ContainsFunc(shown, isSame):
		case p.Severity == cluster.Critical:
			sentences = append(sentences, p.Sentence())
		case p.Severity == cluster.Unknown:
			sentences = append(sentences, "critical problems can be missing here, because this is unknown: "+p.Sentence())
		}
	}
	return sentences
}

// readForProblems is a faster replacement for readRisks that reads only what problems depend on. It skips the growth of Ceph and its
// room for a rebuild, because these can cause risks, but no problems.
func readForProblems(ctx context.Context, c *operation.Cluster, s *cluster.State) []string {
	c.LocateQDevice(ctx, s)
	c.ReadFailover(ctx, s)

	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	return readPools(ctx, c, s)
}

// CriticalText returns the lines for the sentences of CriticalProblems, or "" if there are none.
func CriticalText(sentences []string) string {
	if len(sentences) == 0 {
		return ""
	}

	text := "Critical problems (see `quorate status`):\n"
	for _, s := range sentences {
		text += "  ! " + plaintext.Line(s) + "\n"
	}
	return text
}
