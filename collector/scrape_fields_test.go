package collector

import "testing"

func TestAFieldIsExportedIfItsValueIsKnown(t *testing.T) {
	var m Metrics
	newFields(nil, []field[int]{
		{"an_int", func(n int) reading { return number(n) }, "H."},
		{"an_int64_total", func(n int) reading { return number(int64(n) << 40) }, "H."},
		{"not_known", func(n int) reading { return optional(n, false) }, "H."},
		{"zero", func(n int) reading { return truth(n < 0) }, "H."},
	}).add(&m, 3)
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	const want = `# HELP an_int H.
# TYPE an_int gauge
an_int 3
# HELP an_int64_total H.
# TYPE an_int64_total counter
an_int64_total 3.298534883328e+12
# HELP zero H.
# TYPE zero gauge
zero 0
`
	if got := text(t, families); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
