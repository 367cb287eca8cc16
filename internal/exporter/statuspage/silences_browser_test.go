package statuspage_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/exporter/statuspage"
)

var pageLink = regexp.MustCompile(`Status page: (\S+)`)

// withLogin stands for the login that a browser has stored.
func withLogin(link string) string { return strings.Replace(link, "//", "//ann:secret@", 1) }

func TestBrowserAcknowledgesInTwoTapsOnAPhone(t *testing.T) {
	phone, colleague := statuspage.NewBrowser(t), statuspage.NewBrowser(t)
	s := startLiveSite(t, true, func(exporter string) string {
		target, _ := url.Parse(exporter)
		proxy := httptest.NewServer(http.StripPrefix("/quorate", httputil.NewSingleHostReverseProxy(target)))
		t.Cleanup(proxy.Close)
		return proxy.URL + "/quorate/"
	})
	mails := s.programs
	const line = ".silence.critical"

	// The first tap is on the link, and the second on a button of the first screen.
	s.losePVE3()
	link := withLogin(pageLink.FindStringSubmatch(mails.Await(t, 1, pve3Down).Body)[1])
	phone.Open(link, "phone")
	wantParts(t, phone.FirstScreen(), "Node pve3 is offline in the cluster", "Acknowledge")
	phone.CheckFits("an alert")
	phone.Draw("acknowledge")
	phone.Tap(line+" button", "Acknowledge")
	phone.Expect(`location.pathname + location.search`, "/quorate/?node=pve3")
	phone.Expect(statuspage.Texts(line+" button"), "End")
	phone.Expect(`getComputedStyle(document.querySelector(".silence b"), "::before").backgroundColor`, red)

	mails.Pass(t, 2)
	reminders := mails.Reminders()
	mails.Pass(t, 5)
	if got := mails.Reminders(); got != reminders || reminders == 0 {
		t.Errorf("%d reminders before the acknowledgement, and %d after it", reminders, got-reminders)
	}

	// A refresh keeps a note that is half typed.
	phone.Tap(line+" a", "note or time")
	phone.Type("[name=note]", "I drive ")
	phone.Eval(`window.before = answer, restart()`)
	phone.Expect(`answer !== window.before && document.activeElement.name`, "note")
	phone.Type("[name=note]", "<there>")
	phone.CheckFits("the form")
	phone.Draw("acknowledge-form")
	phone.Tap("#silence-form button", "Acknowledge")
	colleague.Open(withLogin(s.url), "phone")
	colleague.Expect(statuspage.Texts(line+" q"), "I drive <there>")
	colleague.CheckFits("a note")
	colleague.Draw("acknowledged")

	// The fault spreads, ends and returns.
	s.must(s.SetNodeDown(2, true))
	mails.Await(t, 1, "CRITICAL hq: Node pve2 is offline in the cluster")
	s.must(s.SetNodeDown(2, false), s.SetNodeDown(3, false))
	mails.Await(t, 1, `No longer reported: "hq: Node pve`)
	colleague.Expect(statuspage.Texts(".silence q"), "")
	if sent := mails.Mails(pve3Down); len(sent) != 1 {
		t.Errorf("the acknowledged fault was sent again: %q", sent)
	}
	s.must(s.SetNodeDown(3, true))
	mails.Await(t, 2, pve3Down)

	// Planned work, without JavaScript.
	colleague.DisableScripts()
	colleague.Open(withLogin(s.url)+"?node=pve4", "phone")
	colleague.Expect(statuspage.Texts("a.work"), "Silence for planned work") // if Alertmanager or the scrape was late, after a refresh
	colleague.Tap("a", "Silence for planned work")
	colleague.Expect(`document.querySelectorAll("meta[http-equiv=refresh]").length`, "0")
	colleague.Type("[name=note]", "new fans")
	colleague.Tap("#silence-form button", "Silence")
	colleague.Expect(statuspage.Texts(".silence :is(b, q)"), "node pve4, with the warnings of its absence,new fans")
	colleague.Expect(`document.querySelectorAll("meta[http-equiv=refresh]").length`, "1")
	colleague.Tap(".silence button", "End")
	if left := s.silences(); len(left) > 0 {
		t.Errorf("silences are left: %v", left)
	}
}
