package amtemplate_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"text/template"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/notify"
)

// serveNtfy fills the templates in the URL with the JSON of the request, as ntfy 2.17 does.
func (a *alertmanager) serveNtfy(w http.ResponseWriter, r *http.Request) {
	var body any
	_ = json.NewDecoder(r.Body).Decode(&body) // the test then misses its text

	var text strings.Builder
	if err := must(template.New("").Parse(r.FormValue("priority")+": "+r.FormValue("t"))).Execute(&text, body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
	a.store("ntfy", text.String())
}

func TestTheEndOfACriticalAlertIsQuietInNtfy(t *testing.T) {
	am := newAlertmanager(t)
	ntfy := httptest.NewServer(http.HandlerFunc(am.serveNtfy))
	t.Cleanup(ntfy.Close)

	choice := ammerge.Choice{Core: true, Delivery: &ammerge.Delivery{Addresses: notify.ParseInstalled("ntfy://ntfy.sh/topic")}}
	config := string(must(ammerge.Merge([]byte("route: {receiver: a}\nreceivers: [{name: a}]\n"), choice, ".")).Text)
	config = strings.NewReplacer("https://ntfy.sh", ntfy.URL, "group_wait: 30s", "group_wait: 0s", "group_interval: 1m", "group_interval: 100ms").Replace(config)
	if strings.Contains(config, "ntfy.sh") {
		t.Fatalf("the test would send to the real service:\n%s", config)
	}
	am.start(t, config)

	a, b := ofTheCore("critical", "a"), ofTheCore("critical", "b")
	a.Labels["alertname"] = "GuestDown"
	b.Labels["alertname"] = "GuestDown"
	am.post(t, a)
	am.want(t, "urgent: CRITICAL pve: a", "ntfy")
	am.post(t, a.ended(), b)
	am.want(t, "urgent: CRITICAL pve: b", "ntfy")
	am.post(t, b.ended())
	am.want(t, `low: No longer reported: "pve: b"`, "ntfy")
}
