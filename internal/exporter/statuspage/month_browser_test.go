package statuspage_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter/statuspage"
	"github.com/quorate/quorate/internal/test/month"
)

// It also writes two pictures of the README, if QUORATE_README_PICTURES names a directory: see make pictures.
func TestBrowserAnswersFiveQuestionsOnAPhoneInThreeTaps(t *testing.T) {
	b := statuspage.NewBrowser(t)
	site := month.Start(t, month.Shape{Program: month.Program(t), Nodes: 3, Guests: 12, Days: 30})
	ask := func(taps ...[2]string) {
		site.Page("")
		b.Open(site.URL, "phone")
		for _, tap := range taps {
			b.Tap(tap[0], tap[1])
		}
	}
	shows := func(text string) {
		t.Helper()
		b.Expect(`document.querySelector("main")?.innerText.replace(/\s+/g, " ").match(`+text+`) !== null`, "true")
	}

	// Why was db1 slow on Tuesday?
	ask([2]string{".card a", "vm:102 (db1)"})
	shows(`/I\/O wait guest its node 6\d % peak, ` + site.SlowNight.From.Format("Mon 2 Jan") + `/`)
	b.Tap(".peak", "6")
	shows(`/highest value of 1 minute.*Disks read written 17\d/`)
	b.Touch(".chart:nth-child(3) .plot")
	b.Expect(`/^Tue .*guest 6\d % its node 2\d % Show these hours$/.test(readout.innerText.replace(/\s+/g, " "))`, "true")

	// Is it backed up?
	shows(`/Backup job yes Last backup task OK, /`)

	// When is Ceph full?
	ask([2]string{".card a", "Ceph pool vm-storage"})
	shows(`/Full on ` + time.Now().AddDate(0, 0, 60).Format("2 January 2006") + `/`)

	// Which VM's disk fills up?
	ask()
	shows(`/What fills up next vm:106 \(files1\) \/srv: full in 20 days/`)

	// What was the availability of the last month?
	ask([2]string{"nav a", "Availability"})
	shows(`/vm:102 \(db1\) VM 99\.97\d % 11m/`)

	for _, query := range []string{"", "?guest=106", "?node=pve3&range=30d", "?storage=vm-storage", "?pool=vm-storage", "?availability=30d"} {
		site.Page(query)
		for _, device := range []string{"phone", "desk"} {
			b.Open(site.URL+query, device)
			b.CheckFits(query + " " + device)
		}
	}

	if dir := os.Getenv("QUORATE_README_PICTURES"); dir != "" {
		for name, query := range map[string]string{"month-healthy.png": "", "month-guest.png": "?guest=102&range=7d"} {
			site.Page(query)
			b.Open(site.URL+query, "desk")
			b.DrawTop(filepath.Join(dir, name), ".charts")
		}
	}
}
