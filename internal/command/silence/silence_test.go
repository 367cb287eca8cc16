package silence

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
)

// pagerWithGuests returns a pager that has three guests, and a silence for the first one.
func pagerWithGuests(t *testing.T) prom.Client {
	answers := map[string]string{
		"/api/v1/query": `{"status": "success", "data": {"resultType": "vector", "result": [
			{"metric": {"id": "qemu/100", "name": "mail"}, "value": [1, "1"]},
			{"metric": {"id": "qemu/101", "name": "web"}, "value": [1, "1"]},
			{"metric": {"id": "lxc/102", "name": "web"}, "value": [1, "1"]}]}}`,
		"/api/v2/silences": `[{"id": "a", "endsAt": "2030-01-01T00:00:00Z", "matchers": [{"name": "vmid", "value": "100"}]}]`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, answers[r.URL.Path]) }))
	t.Cleanup(server.Close)
	return prom.Direct(server.URL, server.URL)
}

func TestAGuestIsSelectedInEachFormAndByAUniqueName(t *testing.T) {
	p := pagerWithGuests(t)
	for text, want := range map[string]string{
		"mail":          "100 <nil>",
		"vm:100 (mail)": "100 <nil>",
		"guest 100":     "100 <nil>",
		"999":           "999 <nil>", // it can be created later
		"web":           "0 several guests have the name web: write one of vm:101, ct:102",
		"db":            "0 the cluster has no guest db",
	} {
		guest, err := pve.ParseGuestSelector(text)
		if err != nil {
			t.Fatal(err)
		}
		selector, err := Selection{Guest: guest}.Resolve(t.Context(), p)
		if got := fmt.Sprint(selector.Guest, " ", err); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestTheTableNamesAGuestAndJSONKeepsItsVMID(t *testing.T) {
	all, err := pagerWithGuests(t).Silences(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	if err := WriteTable(&table, all, time.Unix(0, 0).UTC()); err != nil {
		t.Fatal(err)
	}
	if want := "a   vm:100 (mail)  2030-01-01 00:00 UTC"; !strings.Contains(table.String(), want) {
		t.Errorf("the table lacks %q:\n%s", want, table.String())
	}
	if got := fmt.Sprint(all[0].Matches); got != "[guest 100]" {
		t.Errorf("the field matches is %s", got)
	}
}
