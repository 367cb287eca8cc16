package check

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
)

// PagerHealth checks that this node's pager stores enough history for its alert rules, and that the cluster has enough pagers.
func PagerHealth(ctx context.Context, own prom.Client) []Item {
	const name = "history of the pager"
	stored, err := own.ReadStored(ctx, time.Now())
	if err != nil {
		return []Item{{name, Failed, "cannot read Prometheus: " + err.Error(), "journalctl -u quorate-prometheus -n 50"}}
	}

	history := Item{name, OK, human.Days(stored.Age), ""}
	lacking := strings.Join(install.Lacking(stored.Age), ", ")
	switch {
	case len(install.Lacking(stored.Retention)) > 0:
		history.State = Failed
		history.Found = fmt.Sprintf("is kept for %s, which is too short for %s", human.Days(stored.Retention), strings.Join(install.Lacking(stored.Retention), ", "))
		history.Repair = "quorate pager install --retention auto"
	case lacking != "" && stored.Full:
		history.State = Failed
		history.Found += " fit into the disk limit, which is too short for " + lacking
		history.Repair = "quorate pager install --disk-limit SIZE   # or auto, after you have made room on the root disk"
	case lacking != "":
		history.Found += " so far; these alerts do not yet see their whole period: " + lacking
	}

	return []Item{history, countPagers(ctx, own)}
}

func countPagers(ctx context.Context, own prom.Client) Item {
	have, want, err := own.ReadPagers(ctx)
	switch {
	case err != nil:
		return Item{"pagers", Failed, err.Error(), "journalctl -u 'quorate-*' -n 50"}
	case have < want:
		return Item{"pagers", Failed, fmt.Sprintf("%d of %d work together", have, want), "quorate setup   # when all nodes are online; `quorate pager test` checks the firewall"}
	}
	return Item{"pagers", OK, fmt.Sprint(have), ""}
}
