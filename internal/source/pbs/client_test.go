package pbs

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pbssim"
)

const tokenID = "quorate-lab@pbs!audit"

// A site is a simulated server with the namespace lab in the datastore store1, and its storage.
type site struct {
	*pbssim.Server
	pipe    *pbssim.Pipe
	storage Storage
}

func newSite(t testing.TB, v pbssim.Version) *site {
	s := &site{pipe: pbssim.NewPipe()}
	s.Server = pbssim.New(v, s.pipe)
	t.Cleanup(s.Close)
	s.AddNamespace("store1", "lab")
	s.storage = Storage{Name: "pbs", Location: Location{"backup1", "store1", "lab"}, Fingerprint: s.Fingerprint()}
	return s
}

func tokensOf(t testing.TB, server Server, text string) Tokens {
	t.Helper()
	token, err := ParseToken(text)
	if err != nil {
		t.Fatal(err)
	}
	return Tokens{server: token}
}

func (s *site) check(t *testing.T, token string) ([]string, error) {
	c := NewClient(s.storage, tokensOf(t, s.storage.Server, token), s.pipe.Dial)
	defer c.Close()
	return c.Check(t.Context())
}

func (s *site) run(t *testing.T, commands ...string) (output string) {
	t.Helper()
	for _, command := range commands {
		out, err := s.Manager(command)
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		output += out
	}
	return output
}

func TestTheCommandsCreateATokenThatCanOnlyAuditTheNamespace(t *testing.T) {
	s := newSite(t, pbssim.V4)
	output := s.run(t, CreateCommands(TokenID("lab"), []Storage{s.storage})...)
	if other, err := s.check(t, output); err != nil || other != nil {
		t.Errorf("other rights %v, %v", other, err)
	}

	s.storage.Namespace = ""
	if _, err := s.check(t, output); reasonOf(err) != Forbidden {
		t.Errorf("the root of the datastore: %v", err)
	}
	s.run(t, DeleteCommand(tokenID))
	if _, err := s.check(t, output); reasonOf(err) != Unauthorized {
		t.Errorf("after the removal: %v", err)
	}
}

func TestATokenThatSeesOnlyItsOwnBackupsIsRefusedWithARepairThatWorks(t *testing.T) {
	s := newSite(t, pbssim.V3)
	token := s.AddToken(tokenID, "/datastore/store1", "DatastoreBackup")
	_, err := s.check(t, token)
	if err == nil || err.Error() != "the token quorate-lab@pbs!audit lacks Datastore.Audit on /datastore/store1/lab" {
		t.Fatalf("got %v", err)
	}

	commands, _, _ := strings.Cut(Repair(err, s.storage, tokenID), "#")
	s.run(t, strings.Split(commands, "; ")...)
	if _, err := s.check(t, token); err != nil {
		t.Error(err)
	}
}

func TestCheckNamesTheRightsBeyondAuditing(t *testing.T) {
	s := newSite(t, pbssim.V4)
	other, err := s.check(t, s.AddToken(tokenID, "/datastore", "DatastoreReader"))
	if err != nil || !slices.Equal(other, []string{"Datastore.Read", "Datastore.Verify"}) {
		t.Errorf("got %v, %v", other, err)
	}
}

func TestEachFaultOfAServerHasItsReason(t *testing.T) {
	for _, v := range []pbssim.Version{pbssim.V3, pbssim.V4} {
		for _, tt := range []struct {
			fault     func(*site)
			want      Reason
			text      string
			getsToken bool
		}{
			{func(s *site) { s.SetOff(true) }, Unreachable, "backup1 does not answer", false},
			{func(s *site) { s.ReplaceCertificate() }, Untrusted, "the token was not sent to backup1: the certificate's fingerprint is", false},
			{func(s *site) { s.storage.Fingerprint = "" }, Untrusted, "the storage has no valid fingerprint", false},
			{func(s *site) { s.SetOffline("store1", true) }, ServerError, "offline maintenance mode", true},
			{func(s *site) { s.storage.Datastore = "gone" }, ServerError, "no such datastore 'gone'", true},
		} {
			s := newSite(t, v)
			token := s.AddToken(tokenID, "/datastore", "DatastoreAudit")
			tt.fault(s)

			_, err := s.check(t, token)
			requests, _ := s.Traffic()
			if reasonOf(err) != tt.want || !strings.Contains(err.Error(), tt.text) || (requests > 0) != tt.getsToken {
				t.Errorf("version %d, after %d requests: got %v (%s), want %q", v, requests, err, reasonOf(err), tt.text)
			}
		}
	}
}

func TestAServerGetsNoTokenOfAnother(t *testing.T) {
	tokens := tokensOf(t, "backup1", tokenID+"="+secret)
	for _, server := range []Server{"backup2", NewServer("backup1", "8008")} {
		if NewClient(Storage{Location: Location{Server: server}}, tokens, nil) != nil {
			t.Errorf("%s has a client", server)
		}
	}
}

func TestAWrongAnswerIsAnErrorWithoutTheSecret(t *testing.T) {
	var answer http.HandlerFunc
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { answer(w, r) }))
	defer server.Close()
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	s := Storage{Location: Location{Server: NewServer(host, port)}, Fingerprint: pve.FormatFingerprint(sha256.Sum256(server.Certificate().Raw))}
	c := NewClient(s, tokensOf(t, s.Server, tokenID+"="+secret), nil)
	defer c.Close()

	text := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }
	}
	for name, tt := range map[string]struct {
		answer http.HandlerFunc
		want   Reason
	}{
		"a page":        {text("<html>"), Malformed},
		"no data":       {text(`{"data":null}`), Malformed},
		"cut off":       {text(`{"data":[{"backup-id":"100"`), Malformed},
		"no time":       {text(`{"data":[{"backup-id":"100","backup-type":"vm"}]}`), Malformed},
		"another guest": {text(`{"data":[{"backup-id":"101","backup-type":"vm","backup-time":5}]}`), Malformed},
		"too large":     {text(`{"data":[` + strings.Repeat(" ", maxAnswer) + `]}`), TooLarge},
		"a redirect":    {func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/other", http.StatusFound) }, ServerError},
		"an echo":       {func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.Header.Get("Authorization"), 500) }, ServerError},
	} {
		answer = tt.answer
		if _, err := c.list(t.Context(), 100); reasonOf(err) != tt.want || strings.Contains(err.Error(), secret) {
			t.Errorf("%s: got %v (%s)", name, err, reasonOf(err))
		}
	}
}

func TestAReadingCountsOnlyTheCompleteBackupsOfThisGuest(t *testing.T) {
	day := func(n int64) time.Time { return time.Unix(n*86400, 0) }
	type list = []pbssim.Snapshot
	on := func(n int64, state pbssim.State) pbssim.Snapshot { return pbssim.Snapshot{Time: day(n), State: state} }

	for name, tt := range map[string]struct {
		vm, ct, host list
		want         Reading
	}{
		"none": {},
		"one runs": {
			vm:   list{on(11, pbssim.Verified), on(12, pbssim.Unverified), on(13, pbssim.Running)},
			want: Reading{Count: 2, Oldest: day(11), Newest: day(12), Verified: day(11)},
		},
		"an older one is corrupt": {
			vm:   list{on(11, pbssim.Failed), on(12, pbssim.Verified)},
			want: Reading{Count: 2, Oldest: day(11), Newest: day(12), Verified: day(12)},
		},
		"the newest has failed":   {vm: list{on(11, pbssim.Failed)}, want: Reading{Count: 1, Oldest: day(11), Newest: day(11), IsCorrupt: true}},
		"its manifest is damaged": {vm: list{on(11, pbssim.DamagedManifest)}, want: Reading{Count: 1, Oldest: day(11), Newest: day(11), IsCorrupt: true}},
		"before its creation":     {vm: list{on(9, pbssim.Failed)}, want: Reading{HasPredecessor: true}},
		"of a container":          {ct: list{on(11, pbssim.Verified)}, want: Reading{HasPredecessor: true}},
		"of a host with the name": {host: list{on(11, pbssim.Verified)}},
	} {
		s := newSite(t, pbssim.V4)
		for groupType, all := range map[string]list{"vm": tt.vm, "ct": tt.ct, "host": tt.host} {
			s.Add(pbssim.Group{Datastore: "store1", Namespace: "lab", Type: groupType, ID: "100"}, all...)
		}
		s.Add(pbssim.Group{Datastore: "store1", Type: "vm", ID: "100"}, on(20, pbssim.Failed)) // of another cluster

		c := NewClient(s.storage, tokensOf(t, "backup1", s.AddToken(tokenID, "/", "Audit")), s.pipe.Dial)
		all, err := c.list(t.Context(), 100)
		c.Close()
		tt.want.history.start = tt.want.Oldest
		if got := summarize(all, Guest{ID: pve.GuestID{Kind: pve.KindVM, VMID: 100}, Created: day(10)}); err != nil || got != tt.want {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// vm100 returns a function that reads the backups of the VM 100, and returns the reading after the last task.
func (s *site) vm100(t *testing.T) func(task time.Time) Reading {
	c := NewClient(s.storage, tokensOf(t, "backup1", s.AddToken(tokenID, "/", "Audit")), s.pipe.Dial)
	w := newStorageWatch(s.storage, nil, slog.New(slog.DiscardHandler))
	return func(task time.Time) Reading {
		defer c.Close()
		g := Guest{ID: pve.GuestID{Kind: pve.KindVM, VMID: 100}, Tasks: map[string]time.Time{"pbs": task}}
		all, err := c.list(t.Context(), 100)
		if err != nil {
			t.Fatal(err)
		}
		w.note(g, all, nil)
		return w.readings[g.ID]
	}
}

func TestABackupWithoutDisksIsNeitherABackupNorMissing(t *testing.T) {
	s := newSite(t, pbssim.V4)
	s.Add(groupOf(100), pbssim.Snapshot{Time: time.Unix(2e5, 0), State: pbssim.Verified, HasNoDisks: true})

	if r := s.vm100(t)(time.Unix(1e5, 0)); r.Count > 0 || !r.Verified.IsZero() || r.LacksTask() {
		t.Errorf("got %+v", r)
	}
}

func TestOnlyTheLossOfMostOfAHistoryCounts(t *testing.T) {
	type list = []pbssim.Snapshot
	const hour, day = time.Hour, 24 * time.Hour
	every := func(interval time.Duration, first, last time.Duration) (all list) {
		for i := first; i <= last; i++ {
			all = append(all, pbssim.Snapshot{Time: time.Unix(1e9, 0).Add(-i * interval)})
		}
		return all
	}
	protected := func(all list) list {
		for i := range all {
			all[i].IsProtected = true
		}
		return all
	}
	week, months := every(day, 0, 6), every(30*day, 1, 6)

	for name, tt := range map[string]struct {
		kept, removed, added list
		lost                 int
	}{
		"a month is cut to two days":        {kept: every(day, 0, 2), removed: every(day, 3, 29), lost: 27},
		"two weeks are cut to a day":        {kept: every(day, 0, 1), removed: every(day, 2, 14), lost: 13},
		"half a year is cut to a week":      {kept: week, removed: months, lost: 6},
		"a protected backup survives a cut": {kept: append(every(day, 0, 1), protected(every(day, 300, 300))...), removed: every(day, 2, 29), lost: 28},
		"all are deleted":                   {removed: week, lost: 7},

		"hourly backups are thinned out":     {kept: slices.Concat(week, months), removed: every(hour, 145, 700)},
		"the only monthly backup expires":    {kept: every(day, 0, 2), removed: append(every(day, 3, 9), months[0])},
		"a weekly job keeps only the newest": {kept: append(every(day, 0, 0), protected(every(day, 300, 300))...), removed: every(day, 1, 7)},
		"the retention is halved":            {kept: every(day, 0, 14), removed: every(day, 15, 29)},
		"the old backups get protected":      {kept: week, removed: months, added: protected(slices.Clone(months))},
	} {
		s := newSite(t, pbssim.V4)
		read := s.vm100(t)
		lostWith := func(parts ...list) int {
			s.Change(groupOf(100), func(list) list { return slices.Concat(parts...) })
			return read(time.Time{}).Lost
		}

		got := []int{lostWith(tt.kept, tt.removed), lostWith(tt.kept, tt.added), lostWith(tt.kept, tt.added), lostWith(tt.kept, tt.removed)}
		if want := []int{0, tt.lost, tt.lost, 0}; !slices.Equal(got, want) {
			t.Errorf("%s: before, twice afterwards, and with the backups restored, %v are lost, want %v", name, got, want)
		}
	}
}
