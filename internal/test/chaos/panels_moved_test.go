package chaos

import (
	"slices"
	"testing"
)

func TestTheDashboardListsTheGuestsOfALostNodeAfterTheirFailover(t *testing.T) {
	b := testBundle(t)
	table := where(b.panels, func(p panel) bool { return p.Title == "Restarts of guests" })[0]
	words, err := table.wordsOf("State")
	if err != nil {
		t.Fatal(err)
	}

	failover := where(situations(), func(si situation) bool { return si.name == "failover" })[0]
	failover.play(t, b, func(t *testing.T, r panelReader) error {
		rows, err := r.engine.instant(t.Context(), r.fill(table.Targets[0].Expr), r.now)
		var got []string
		for _, row := range rows {
			got = append(got, row.Metric.Get("name")+" of "+row.Metric.Get("node")+": "+words.word(row.F))
		}

		slices.Sort(got)
		if want := []string{"srv-ag of pve3: moved", "srv-ah of pve3: off", "srv-ai of pve3: moved"}; !slices.Equal(got, want) {
			t.Errorf("the table has %q, want %q", got, want)
		}
		return err
	})
}
