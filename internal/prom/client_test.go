package prom

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestAFailedRequestNamesTheCauseAndNoPassword(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch kind, _, _ := strings.Cut(r.URL.Path[1:], "/"); kind {
		case "large":
			_, _ = w.Write(bytes.Repeat([]byte(" "), 17<<20))
		case "slow":
			_ = r.ParseForm() // the server notices a closed connection only after the body
			<-r.Context().Done()
		case "page":
			_, _ = w.Write([]byte("<html>Log in</html>"))
		default:
			http.Error(w, "wrong password", http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	withLogin := strings.Replace(server.URL, "//", "//me:secret@", 1)

	for address, want := range map[string]string{
		withLogin + "/large":   "the answer has more than 16 MiB",
		withLogin + "/slow":    "deadline exceeded",
		withLogin + "/refused": "the answer is 401 Unauthorized: wrong password",
		withLogin + "/page":    "the answer is not from ",
		withLogin + ":x%":      "is not a URL",
		"9090":                 "write http://127.0.0.1:9090",
	} {
		p := Direct(address, address)
		if strings.HasSuffix(address, "/slow") {
			p.Timeout = 10 * time.Millisecond
		}
		_, ofPrometheus := p.Query(t.Context(), "up", time.Time{})
		_, ofAlertmanager := p.Alerts(t.Context())
		for _, err := range []error{ofPrometheus, ofAlertmanager} {
			if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "secret") {
				t.Errorf("%s: the error is %q, want %q", address, got, want)
			}
		}
	}
}

// A proxy can redirect to HTTPS, or to the path of Prometheus. A client then drops the body of a request.
func TestAQueryFollowsARedirect(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/prometheus/") {
			http.Redirect(w, r, "/prometheus"+r.URL.RequestURI(), http.StatusFound)
			return
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[{"metric":{"asked":%q},"value":[1,"1"]}]}}`, r.FormValue("query"))
	}))
	defer server.Close()

	found, err := Direct(server.URL, "").Query(t.Context(), "up", time.Time{})
	if err != nil || len(found) != 1 || found[0].Metric["asked"] != "up" {
		t.Errorf("got %v, %v; want the answer to the query up", found, err)
	}
}

func TestAdviceHasNoPassword(t *testing.T) {
	for rule, want := range map[string]string{`"health":"err"`: "/rules", `"health":"ok"`: "/targets"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"status":"success","data":{"groups":[{"rules":[{"type":"alerting","name":"NodeDown",%s}]}]}}`, rule)
		}))
		address := strings.Replace(server.URL, "//", "//me:secret@", 1)
		got := fmt.Sprint(Direct(address, "").WhyNotReceived(t.Context(), "NodeDown", time.Minute))
		server.Close()
		if !strings.Contains(got, server.URL+want) || strings.Contains(got, "secret") {
			t.Errorf("the error is %q, want the page %s without the password", got, want)
		}
	}
}
