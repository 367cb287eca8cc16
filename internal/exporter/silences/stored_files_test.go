package silences

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/stored"
)

// On the page of the cluster home, ann has acknowledged the loss of pve3, and has silenced pve2 and VM 100 for planned work.
func TestStoredSilencesOfThePageKeepTheirMeaning(t *testing.T) {
	answer := stored.Read(t, "1355c151/silences.json")
	alertmanager := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(answer) }))
	defer alertmanager.Close()
	current, _, err := prom.Direct("", alertmanager.URL).AllSilences(t.Context())
	if err != nil || len(current) != 3 || countOwn(current) != 3 {
		t.Fatalf("want three silences of the page, got %+v (error %v)", current, err)
	}

	var got []string
	for _, s := range current {
		if ack, is := AsAcknowledgement(s); is {
			got = append(got, ack.User, ack.Summary, ack.Note, ack.Labels()["cluster"], ack.Labels()["node"])
		}
	}
	if want := []string{"ann", "Node pve3 is offline in the cluster", "on it", "home", "pve3"}; !slices.Equal(got, want) {
		t.Errorf("the acknowledgement has %q, want %q", got, want)
	}
}
