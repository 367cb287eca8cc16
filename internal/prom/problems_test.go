package prom

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAProblemOfAGuestIsListedOnceWhateverItsName(t *testing.T) {
	row := func(labels string) string {
		return fmt.Sprintf(`{"metric":{"part":"problem","alertname":"GuestDown","severity":"critical",%s},"value":[1,"1000"]}`, labels)
	}
	named := row(`"id":"qemu/202","name":"build","what":"202 build"`)
	unnamed := row(`"id":"qemu/202","what":"202 "`)
	other := row(`"id":"qemu/203","name":"wiki","what":"203 wiki"`)

	for _, rows := range [][]string{{named, unnamed, other}, {unnamed, named, other}} {
		answer := `{"status":"success","data":{"resultType":"vector","result":[` + strings.Join(rows, ",") + `]}}`
		p, err := pagerWith(answer, "[]").Problems(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, a := range p.Alerts {
			got = append(got, a.Guest.String())
		}
		if d := cmp.Diff([]string{"vm:202 (build)", "vm:203 (wiki)"}, got); d != "" {
			t.Error(d)
		}
	}
}

func TestAFailedServiceIsNamedBeforeItsAlertFires(t *testing.T) {
	const answer = `{"status":"success","data":{"resultType":"vector","result":[{"value":[1,"1000"],
		"metric":{"part":"problem","alertname":"NodeServiceDown","severity":"warning","node":"pve1","daemon":"chrony","what":"pve1"}}]}}`
	p, err := pagerWith(answer, "[]").Problems(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}

	if want := "Service chrony does not run on node pve1"; len(p.Alerts) != 1 || p.Alerts[0].Summary != want {
		t.Errorf("got %+v, want %q", p.Alerts, want)
	}
}
