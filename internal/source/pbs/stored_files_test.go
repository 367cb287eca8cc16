package pbs

import (
	"maps"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredTokensStayWithTheirServers(t *testing.T) {
	tokens, err := ParseTokens("pbs-tokens", stored.Read(t, "1355c151/pbs-tokens"))
	if err != nil {
		t.Fatal(err)
	}
	got := map[Server]string{}
	for server, token := range tokens {
		got[server] = token.ID + " " + token.Secret.Reveal()
	}

	want := map[Server]string{
		NewServer("pbs.example.org", "8007"): "quorate-lab@pbs!audit 00000000-0000-4000-8000-000000000001",
		NewServer("192.0.2.9", "8008"):       "quorate-lab@pbs!audit 00000000-0000-4000-8000-000000000002",
		NewServer("2001:db8::9", ""):         "quorate-lab@pbs!audit 00000000-0000-4000-8000-000000000003",
		NewServer("2001:db8::a", "8008"):     "quorate-lab@pbs!audit 00000000-0000-4000-8000-000000000004",
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
