package history

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// prometheusFailingAt has a value for each instant query. It refuses the queries with a word.
func prometheusFailingAt(word string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		const success = `{"status":"success","data":{"resultType":%q,"result":[%s]}}`
		now := time.Now().Unix()
		switch query := r.FormValue("query"); {
		case strings.Contains(query, word):
			http.Error(w, `{"status":"error","errorType":"execution","error":"duplicate series"}`, http.StatusUnprocessableEntity)
		case !strings.HasSuffix(r.URL.Path, "query_range"):
			fmt.Fprintf(w, success, "vector", `{"metric":{"id":"qemu/100"},"value":[1,"7"]}`)
		case strings.HasPrefix(query, "group(present_over_time(quorate:node_up"):
			fmt.Fprintf(w, success, "matrix", fmt.Sprintf(`{"metric":{},"values":[[%d,"1"],[%d,"1"]]}`, now-60, now-45))
		default:
			fmt.Fprintf(w, success, "matrix", "")
		}
	}
}

func TestAFailedQueryCostsOnlyItsOwnValues(t *testing.T) {
	for _, word := range []string{"pve_replication", "node_hwmon_temp", "quorate_guest_filesystem"} {
		t.Run(word, func(t *testing.T) {
			server := httptest.NewServer(prometheusFailingAt(word))
			defer server.Close()
			r := Recent{Pager: prom.Direct(server.URL, "")}
			day, err := r.read(t.Context(), time.Now())
			if err != nil || len(day.Events) == 0 || day.Latest.Backup["qemu/100"] != 7 {
				t.Fatalf("%v: %+v", err, day)
			}
			if unread := day.Latest.Replication == nil; unread != (word == "pve_replication") {
				t.Errorf("replication: %v", day.Latest.Replication)
			}
			const want = "Some values of this page are missing: query Prometheus: execution: duplicate series."
			if day.Note != want {
				t.Errorf("the note is %q, want %q", day.Note, want)
			}
		})
	}
}

func TestReadDoesNotWaitForAPagerThatHangs(t *testing.T) {
	answers := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		<-answers
		prometheusFailingAt("no query has this")(w, r)
	}))
	defer server.Close()
	r := Recent{Pager: prom.Direct(server.URL, ""), MaxWait: time.Millisecond}

	if day, err := r.Read(t.Context()); !errors.Is(err, ErrLoading) || !day.Latest.Loading {
		t.Errorf("without a result: %v", err)
	}

	r.day.mu.Lock()
	r.day.value.Note = "previous"
	r.day.readAt = time.Now().Add(-70 * time.Second)
	r.day.mu.Unlock()
	if day, err := r.Read(t.Context()); err != nil || day.Note != "previous" {
		t.Errorf("with the result of the last minute: %v, %+v", err, day)
	}

	close(answers)
	testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}.Eventually(t, func() error {
		if day, err := r.Read(t.Context()); day.Latest.Backup["qemu/100"] != 7 {
			return fmt.Errorf("after the answer: %v, %+v", err, day)
		}
		return nil
	})
}

func TestTheLatestValuesDoNotWaitForTheEvents(t *testing.T) {
	server := httptest.NewServer(prometheusFailingAt("no query has this"))
	defer server.Close()
	readsEvents := make(chan struct{})
	r := Recent{Pager: prom.Direct(server.URL, ""), MaxWait: time.Millisecond}
	r.Cluster = func(context.Context) ([]Source, error) {
		close(readsEvents)
		<-t.Context().Done()
		return nil, nil
	}

	r.day.Refresh(t.Context(), refreshInterval, r.MaxWait, r.read)
	<-readsEvents
	day, err := r.Read(t.Context())
	if !errors.Is(err, ErrLoading) || day.Latest.Loading || day.Latest.Backup["qemu/100"] != 7 {
		t.Errorf("%v: %+v", err, day.Latest)
	}
}
