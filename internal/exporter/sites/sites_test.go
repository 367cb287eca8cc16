package sites

import (
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAClusterIsHealthyOnlyWithAFreshAnswerOfItsOwnExporter(t *testing.T) {
	page, err := secure.Page{}.Completed("lab", secure.Node{Name: "monitor"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(page.KeyPair, page.KeyPair)
	if err != nil {
		t.Fatal(err)
	}
	healthy := func(age time.Duration) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if user, password, _ := r.BasicAuth(); user != secure.PagerUser || password != "login" || r.URL.Path != Path {
				w.WriteHeader(http.StatusUnauthorized)
			}
			_ = json.NewEncoder(w).Encode(Summary{At: time.Now().Add(-age), Headline: "healthy", Severity: cluster.OK})
		}
	}
	const noAnswer, notYet = "unknown, its exporter does not answer", "unknown, its exporter has not answered yet"

	for name, tt := range map[string]struct {
		exporter    http.HandlerFunc
		login, want string
	}{
		"fresh":            {healthy(15 * time.Second), "login", "healthy"},
		"old":              {healthy(2 * time.Minute), "login", "unknown, its data is old"},
		"another exporter": {healthy(0), "another login", noAnswer},
		"dead":             {nil, "login", noAnswer},
		"hangs":            {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, "login", notYet},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewUnstartedServer(tt.exporter)
			server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
			server.StartTLS()
			defer server.Close()
			defer server.CloseClientConnections()
			if tt.exporter == nil {
				server.Close()
			}

			site := Site{Cluster: "lab", PageURL: "https://monitor:9931/", Port: server.Listener.Addr().(*net.TCPAddr).Port, CA: string(page.CA), Login: tt.login}
			r, err := NewReader([]Site{site}, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			var got Line
			testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}.Until(t, "the end of the read", func() bool {
				got = r.Read(t.Context())()[0]
				return !got.IsLoading || tt.want == notYet
			})

			want := Line{Cluster: "lab", PageURL: site.PageURL, Text: tt.want, Severity: cluster.Unknown, IsLoading: tt.want == notYet}
			if tt.want == "healthy" {
				want.Severity = cluster.OK
			}
			if got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

func TestOnlyTheSharedPasswordOfAdminIsReplaced(t *testing.T) {
	for _, tt := range []struct{ shared, user, password, want string }{
		{"shared", "admin", "shared", "quorate-pager:login"},
		{"shared", "admin", "own", "admin:own"},
		{"shared", "guest", "shared", "guest:shared"},
		{"", "admin", "", "admin:"},
	} {
		got := ""
		check := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			user, password, _ := r.BasicAuth()
			got = user + ":" + password
		})
		request := httptest.NewRequest(http.MethodGet, "/", nil)
		request.SetBasicAuth(tt.user, tt.password)
		SharedLogin{Password: tt.shared, Login: "login"}.Wrap(check).ServeHTTP(nil, request)
		if got != tt.want {
			t.Errorf("%+v: the check gets %s", tt, got)
		}
	}
}
