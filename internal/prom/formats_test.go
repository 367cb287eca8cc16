package prom

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// checkFormats checks that read gives want for an answer in format 1, also without the key, and refuses a later format.
func checkFormats[T any](t *testing.T, answer string, want T, read func(*httptest.Server) (T, error)) {
	t.Helper()
	readWith := func(format string) (T, error) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, strings.Replace(answer, `"format":1,`, format, 1))
		}))
		defer server.Close()
		return read(server)
	}

	for _, format := range []string{"", `"format":1,`, `"format":1,"later":true,`} {
		if got, err := readWith(format); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with %q: %+v, %v", format, got, err)
		}
	}
	if _, err := readWith(`"format":2,`); err == nil || !strings.Contains(err.Error(), "newer version") {
		t.Errorf("format 2: %v", err)
	}
}

func TestReleasesExchangeAStory(t *testing.T) {
	const answer = `{"format":1,"lines":["pve3 is offline"],"explains":true}` + "\n"
	story := verdict.Story{Lines: []string{"pve3 is offline"}, Explains: true}

	var written strings.Builder
	if err := WriteStory(&written, story); err != nil || written.String() != answer {
		t.Errorf("the answer is %s: %v", &written, err)
	}
	checkFormats(t, answer, story, func(s *httptest.Server) (verdict.Story, error) {
		return ReadStory(t.Context(), s.Client(), s.URL, nil)
	})
}

// During an upgrade, the relay of the last release still answers.
func TestTheFilesOfTheLastRelayAreRead(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `[{"format":1,"node":"pve1","name":"sent.json","unsaved":true}]`)
	}))
	defer server.Close()

	got, err := Client{Relay: server.URL, HTTPClient: server.Client()}.RelayFiles(t.Context())
	if want := []collector.PagerFile{{Node: "pve1", Name: "sent.json", Unsaved: true}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
