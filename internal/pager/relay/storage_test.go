package relay

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
)

// The watch saves the outbox while the handler of a webhook saves the log of sent alerts.
func TestTwoFilesCanBeSavedAtTheSameTime(t *testing.T) {
	dir := StateDir(t.TempDir())
	for round := range 50 {
		var saving sync.WaitGroup
		for _, name := range []string{outboxName, sentLogName} {
			saving.Go(func() {
				err := dir.Save(name, []byte(name))
				if got, _ := dir.Load(name); err != nil || string(got) != name {
					t.Errorf("round %d: %s contains %q: %v", round, name, got, err)
				}
			})
		}
		saving.Wait()
	}
}

// fileProblems returns the files that the exporter reads as lost or unsaved.
func (l *resetLab) fileProblems() string {
	l.t.Helper()
	server := httptest.NewServer(l.relay)
	defer server.Close()
	files, err := prom.Client{Relay: server.URL, HTTPClient: server.Client()}.RelayFiles(l.t.Context())
	if err != nil || len(files) != 2 {
		l.t.Fatalf("files %v: %v", files, err)
	}

	var all []string
	for _, f := range files {
		if !f.LostAt.IsZero() {
			all = append(all, "lost "+f.Name)
		}
		if f.Unsaved {
			all = append(all, "unsaved "+f.Name)
		}
	}
	return strings.Join(all, ", ")
}

func (l *resetLab) wantFileProblems(want string) {
	l.t.Helper()
	if got := l.fileProblems(); got != want {
		l.t.Errorf("problems %q, want %q", got, want)
	}
}

func TestAFileWithoutItsListIsReportedAndReplaced(t *testing.T) {
	const (
		emptyOutbox = `{"version":1,"entries":null}`
		emptyLog    = `{"version":1,"records":null,"addresses":{}}`
	)
	for name, tt := range map[string]struct{ outbox, sent, want string }{
		"null lists":            {emptyOutbox, emptyLog, ""},
		"empty lists":           {`{"version":1,"entries":[]}`, `{"version":1,"records":[],"addresses":null}`, ""},
		"the log as the outbox": {emptyLog, emptyLog, "lost outbox.json"},
		"the outbox as the log": {emptyOutbox, emptyOutbox, "lost sent.json"},
		"only a version":        {`{"version":1}`, `{"version":1}`, "lost outbox.json, lost sent.json"},
		"no bytes":              {"", "", "lost outbox.json, lost sent.json"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newResetLab(t)
			if err := errors.Join(l.disk.Save(outboxName, []byte(tt.outbox)), l.disk.Save(sentLogName, []byte(tt.sent))); err != nil {
				t.Fatal(err)
			}

			l.reset()
			l.fire(pager.QuorumAlert, "active")
			l.pass(time.Second)
			l.want("after the start", toBoth(quorumStart)...)
			l.wantFileProblems(tt.want)

			l.reset()
			l.wantFileProblems("")
		})
	}
}

// A hookedDisk calls before at the start of each save, which fails with its error.
type hookedDisk struct {
	StateDir
	before func(name string) error
}

func (d hookedDisk) Save(name string, data []byte) error {
	if err := d.before(name); err != nil {
		return err
	}
	return d.StateDir.Save(name, data)
}

func TestARelayThatCannotSaveSendsAndReportsThat(t *testing.T) {
	l := newResetLab(t)
	var diskErr error = syscall.ENOSPC
	l.relay.Storage = hookedDisk{l.disk, func(string) error { return diskErr }}
	l.fire(pager.QuorumAlert, "active")
	l.pass(time.Second)
	l.want("with a full disk", toBoth(quorumStart)...)
	l.wantFileProblems("unsaved outbox.json, unsaved sent.json")

	metrics := httptest.NewRecorder()
	l.relay.ServeHTTP(metrics, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if want := `quorate_pager_file_unsaved{node="pve3",file="outbox.json"} 1`; !strings.Contains(metrics.Body.String(), want) {
		t.Errorf("the metrics lack %s:\n%s", want, metrics.Body)
	}

	diskErr = nil
	l.pass(time.Second)
	l.wantFileProblems("")
}

func TestASaveThatHangsIsReported(t *testing.T) {
	l := newResetLab(t)
	var seen []string
	l.relay.Storage = hookedDisk{l.disk, func(string) error {
		seen = append(seen, l.fileProblems())
		l.now = l.now.Add(time.Minute)
		seen = append(seen, l.fileProblems())
		return nil
	}}
	l.step(t.Context())
	if got, want := fmt.Sprintf("%q", seen), `["" "unsaved outbox.json" "" "unsaved sent.json"]`; got != want {
		t.Errorf("problems %s, want %s", got, want)
	}
}

func TestASlowSaveDoesNotReplaceANewerOne(t *testing.T) {
	l := newResetLab(t)
	var saves int
	l.relay.Storage = hookedDisk{l.disk, func(name string) error {
		if name != sentLogName {
			return nil
		}
		if saves++; saves == 1 {
			l.webhook(l.fire("NodeDown", "active"), "firing")
			if saves > 1 {
				t.Error("the newer list is saved before the older one")
			}
		}
		return nil
	}}
	l.pass(2 * time.Second)

	if file, err := readSentLog(l.disk); err != nil || len(file.Records) != 2 {
		t.Errorf("records %v: %v", file.Records, err)
	}
}
