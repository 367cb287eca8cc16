package statuspage

import (
	"fmt"
	"math"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/history"
)

func TestAChartHasItsPeakItsMarksAndNoLineInAGap(t *testing.T) {
	from := time.Date(2026, 3, 4, 3, 0, 0, 0, time.Local)
	at := func(minutes int) time.Time { return from.Add(time.Duration(minutes) * time.Minute) }
	c := history.Charts{
		Period: history.Period{From: from, To: at(50)},
		Step:   10 * time.Minute,
		All:    []history.Chart{{Title: "CPU", Lines: []history.Line{{Name: "CPU", Values: []float64{0.1, 0.3, math.NaN(), math.NaN(), 0.2}}}}},
		Marks:  []history.Mark{{Period: history.Period{From: at(21), To: at(25)}, Kind: history.OutageMark, Text: "off"}},
	}
	v := newChartsView(address{guest: "100"}, c, nil)

	want := chartView{
		Title:    "CPU",
		Values:   []tick{{"40 %", 0}, {"20 %", 50}, {"0", 100}},
		Peak:     "30 %",
		PeakTime: "Wed 4 Mar 03:10",
		PeakLink: fmt.Sprint("?guest=100&at=", at(15).Unix()),
		Lines: []lineView{{
			Name:   "CPU",
			Class:  "line0",
			Parts:  []string{"100,75.0 300,25.0", "900,50.0 900,50.0"},
			Area:   "M100,100 100,75.0 300,25.0 300,100ZM900,100 900,50.0 900,100Z",
			Values: "10 %|30 %|||20 %",
		}},
	}
	if d := cmp.Diff(want, v.All[0]); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff([]marksView{{history.OutageMark, "M420,0H500V100H420Z"}}, v.Marks); d != "" {
		t.Error(d)
	}
	if !strings.Contains(v.Points, `"time":"Wed 4 Mar 03:20","marks":["outage of 4m 0s at 03:21: off"]`) || !strings.HasPrefix(v.Note, "The data begins on 4 March at 03:00.") {
		t.Errorf("the note is %q, and the points are %s", v.Note, v.Points)
	}
}

func TestAnAxisOfAnyLengthHasAFewRoundLabels(t *testing.T) {
	end := time.Date(2026, 3, 4, 3, 7, 0, 0, time.Local)
	for length, want := range map[time.Duration]string{
		10 * time.Minute:    "02:58,03:00,03:02,03:04,03:06",
		24 * time.Hour:      "06:00,12:00,18:00,Wed 4",
		7 * 24 * time.Hour:  "Thu 26,Fri 27,Sat 28,Sun 1,Mon 2,Tue 3,Wed 4",
		90 * 24 * time.Hour: "5 Dec,24 Dec,12 Jan,31 Jan,19 Feb",
	} {
		var got []string
		for _, label := range (timeAxis{history.Charts{Period: history.Period{From: end.Add(-length), To: end}}}).ticks() {
			got = append(got, label.Text)
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%s has the labels %q", length, got)
		}
	}
}

func TestAnAddressIsReadAsItIsWrittenOrItsMistakeIsNamed(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  "?",
		"utm_source=chat&guest=vm:100":      "?guest=vm%3A100",
		"storage=a%26b&node=pve1&range=90d": "?storage=a%26b&node=pve1&range=90d",
		"node=pve1&at=1772593200":           "?node=pve1&at=1772593200",
		"availability=2026-02":              "?availability=2026-02",
		"range=1y":                          `range: "1y" is not a range`,
		"at=-1":                             `at: "-1" is not a Unix time`,
		"availability=2026-04":              "availability: the month 2026-04 has not begun",
		"availability=March":                `availability: "March" is not a month`,
		"node=" + strings.Repeat("x", 300):  "a name in the address has more than",
	} {
		query, _ := url.ParseQuery(text)
		a, err := parseAddress(query, time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC))
		if err == nil && a.String() != want || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.40q gives %q, %v", text, a, err)
		}
	}
}
