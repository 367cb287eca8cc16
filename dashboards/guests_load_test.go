package dashboards

import (
	"fmt"
	"strings"
	"testing"
)

func TestAGraphOfGuestsHasTheTenWithTheHighestPeakAmongTheChosen(t *testing.T) {
	inputs := constant(map[string]string{`up{cluster="a"}`: "1", `pve_cluster_quorum{cluster="a"}`: "1"})
	add := func(vmid int, node, memory string) {
		labels := fmt.Sprintf(`cluster="a",id="qemu/%d"`, vmid)
		inputs = append(inputs, guestInfo(labels+`,name="web",node="`+node+`"`, "1x10"),
			input{`pve_up{` + labels + `}`, "1x10"}, input{`pve_memory_usage_bytes{` + labels + `}`, memory})
	}

	// The first guest has had its peak, and is the smallest now.
	add(100, "pve1", "900x4 1x5")
	want := []sample{{`{cluster="a",id="qemu/100",name="web"}`, 1}}
	for vmid := 101; vmid <= 110; vmid++ {
		add(vmid, "pve1", fmt.Sprint(vmid, "x10"))
		if vmid > 101 {
			want = append(want, sample{fmt.Sprintf(`{cluster="a",id="qemu/%d",name="web"}`, vmid), float64(vmid)})
		}
	}
	add(200, "pve2", "1000x10")

	onPVE1 := strings.ReplaceAll(guestMemoryGraph().Queries[0].Expr, "$node", "pve1")
	withoutRules(t, inputs, exprTest{of(onPVE1, "a"), at(10), want})
}
