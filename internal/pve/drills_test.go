package pve

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"
)

func TestDrillsKeepTheLastRunAndTheLastPassOfEachKind(t *testing.T) {
	random := rand.New(rand.NewPCG(54, 2))
	all := Drills{}
	last, passed := map[string]DrillRun{}, map[string]*DrillRun{}
	for i := range 200 {
		kind := []string{"osd", "network", "storage"}[random.IntN(3)]
		run := DrillRun{At: time.Unix(int64(1+i), 0).UTC(), Result: []string{DrillPassed, DrillFailed, DrillUnfinished}[random.IntN(3)]}
		if last[kind] = run; run.Result == DrillPassed {
			passed[kind] = &run
		}
		text, err := json.Marshal(all.With(kind, run))
		if err != nil {
			t.Fatal(err)
		}
		if all, err = ParseDrills(string(text)); err != nil || len(all) != len(last) {
			t.Fatalf("%s: %v", text, err)
		}
		for _, r := range all {
			if want := (DrillRecord{r.Drill, last[r.Drill], passed[r.Drill]}); !reflect.DeepEqual(r, want) {
				t.Fatalf("%+v, want %+v", r, want)
			}
		}
		if cut, err := ParseDrills(string(text[:1+random.IntN(len(text)-1)])); err == nil {
			t.Fatalf("a part of %s is %+v", text, cut)
		}
	}
}

func TestDamagedDrillsAreAnError(t *testing.T) {
	const failed = `{"at": "2026-01-01T00:00:00Z", "result": "failed"}`
	for _, text := range []string{
		`[{}]`,
		`[{"drill": "osd"}]`,
		`[{"drill": "osd", "last": ` + failed + `, "lastPassed": ` + failed + `}]`,
		`[{"drill": "osd", "last": ` + failed + `}, {"drill": "osd", "last": ` + failed + `}]`,
	} {
		if all, err := ParseDrills(text); err == nil {
			t.Errorf("%s is %+v", text, all)
		}
	}
}
