package notify

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredAddressesKeepTheirTeams(t *testing.T) {
	want := []Address{
		{For: "page", URL: "ntfy://ntfy.sh/k7Qw2xVb9LmZ"},
		{URL: "ntfy://ntfy.sh/w3Bt8nHs5RcY", Team: Team{Tag: "web"}},
		{For: "page", URL: "shop@example.com", Team: Team{Pool: "shop", Cluster: "lab"}},
		{For: "heartbeat", URL: "https://192.0.2.90/beat"},
	}
	got, err := ParseNotify(string(stored.Read(t, "1355c151/notify")))
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v (error %v), want %+v", got, err, want)
	}
}
