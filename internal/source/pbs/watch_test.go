package pbs

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/pbssim"
)

// A clusterAPI answers for the storages, and for a job that saves all guests to the first one.
type clusterAPI struct {
	storages []Storage
	requests atomic.Int64
}

func (a *clusterAPI) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	a.requests.Add(1)
	rows := []map[string]string{{"id": "nightly", "all": "1", "storage": a.storages[0].Name}}
	if path == "/storage" {
		rows = nil
		for _, s := range a.storages {
			rows = append(rows, map[string]string{
				"storage": s.Name, "type": "pbs", "server": string(s.Server), "datastore": s.Datastore, "namespace": s.Namespace, "fingerprint": s.Fingerprint,
			})
		}
	}
	text, _ := json.Marshal(rows)
	return json.Unmarshal(text, out)
}

func startWatch(t *testing.T, api pve.API, tokens Tokens, dial DialFunc) *Watch {
	w := NewWatch(Config{API: api, Dial: dial, Log: slog.New(slog.DiscardHandler), Tokens: func(context.Context) (Tokens, error) { return tokens, nil }})
	go w.Run(t.Context())
	return w
}

// addGuests gives so many VMs their daily backups, and returns them.
func (s *site) addGuests(guests, backups int) (all []Guest) {
	for vmid := 100; vmid < 100+guests; vmid++ {
		all = append(all, Guest{ID: pve.GuestID{Kind: pve.KindVM, VMID: vmid}})
		history := make([]pbssim.Snapshot, backups)
		for day := range history {
			history[day] = pbssim.Snapshot{Time: time.Now().AddDate(0, 0, -day-1), State: pbssim.Verified}
		}
		s.Add(groupOf(vmid), history...)
	}
	return all
}

func groupOf(vmid int) pbssim.Group {
	return pbssim.Group{Datastore: "store1", Namespace: "lab", Type: "vm", ID: strconv.Itoa(vmid)}
}

func TestWithoutATokenNoRequestIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, pbssim.V4)
		api := &clusterAPI{storages: []Storage{s.storage}}
		w := startWatch(t, api, nil, s.pipe.Dial)
		w.Follow(s.addGuests(1, 1))
		time.Sleep(2 * time.Hour)

		if requests, _ := s.Traffic(); requests > 0 || api.requests.Load() > 0 || w.Status().Configured {
			t.Errorf("%d requests to the server, %d to the cluster, %+v", requests, api.requests.Load(), w.Status())
		}
	})
}

func TestEachGuestIsReadOnceAnHourAndAfterItsTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, pbssim.V4)
		guests := s.addGuests(20, 3)[:10] // the others were deleted
		w := startWatch(t, &clusterAPI{storages: []Storage{s.storage}}, tokensOf(t, "backup1", s.AddToken(tokenID, "/", "Audit")), s.pipe.Dial)

		requestsIn := func(d time.Duration) int {
			before, _ := s.Traffic()
			for range d / (15 * time.Second) {
				w.Follow(append([]Guest(nil), guests...))
				time.Sleep(15 * time.Second)
			}
			after, _ := s.Traffic()
			return after - before
		}
		const ofCheck = 2
		requestsIn(30 * time.Minute)
		if got := requestsIn(3 * time.Hour); got != 3*(ofCheck+10) {
			t.Errorf("%d requests in 3 hours", got)
		}

		start := time.Now()
		s.Add(groupOf(103), pbssim.Snapshot{Time: start})
		guests[3].Tasks = map[string]time.Time{"pbs": start}
		got := requestsIn(time.Minute)
		views, _ := w.Storages()
		if r, _ := views[0].Reading(guests[3]); got != ofCheck+1 || r.Count != 4 || r.LacksTask() {
			t.Errorf("after a task and %d requests: %+v", got, r)
		}
	})
}

func TestAServerThatHangsDoesNotDelayAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, pbssim.V4)
		guests := s.addGuests(1, 1)
		offsite := Storage{Name: "offsite", Location: Location{Server: "backup2", Datastore: "store1"}}
		tokens := tokensOf(t, "backup1", s.AddToken(tokenID, "/", "Audit"))
		tokens["backup2"] = Token{ID: tokenID, Secret: pve.NewSecret(secret)}

		w := startWatch(t, &clusterAPI{storages: []Storage{s.storage, offsite}}, tokens, func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "backup2:8007" {
				<-t.Context().Done()
				return nil, net.ErrClosed
			}
			return s.pipe.Dial(ctx, network, address)
		})
		w.Follow(guests)

		want := func(hanging Reason, isUp bool) {
			t.Helper()
			views, _ := w.Storages()
			if _, isRead := views[1].Reading(guests[0]); !isRead || views[0].Reason != hanging || w.Status().Up != isUp {
				t.Errorf("the other server is read: %t; the reason is %q; the source is up: %t", isRead, views[0].Reason, w.Status().Up)
			}
		}
		time.Sleep(time.Second)
		want(Pending, true)
		time.Sleep(requestTimeout)
		want(Timeout, false)
	})
}

// BenchmarkReadAllGuests reads each guest once. The time and the allocations include those of the simulated server.
func BenchmarkReadAllGuests(b *testing.B) {
	for _, size := range [][2]int{{500, 30}, {5000, 30}, {500, 300}} {
		b.Run(fmt.Sprintf("%d guests with %d backups", size[0], size[1]), func(b *testing.B) {
			s := newSite(b, pbssim.V4)
			guests := s.addGuests(size[0], size[1])
			tokens := tokensOf(b, "backup1", s.AddToken(tokenID, "/", "Audit"))
			heap := func() float64 {
				var m runtime.MemStats
				runtime.GC()
				runtime.GC() // the second one empties the pools
				runtime.ReadMemStats(&m)
				return float64(m.HeapAlloc)
			}

			var w *storageWatch
			for b.Loop() {
				w = newStorageWatch(s.storage, source.NewStats("pbs", nil), slog.New(slog.DiscardHandler))
				w.read(b.Context(), w.begin(tokens, s.pipe.Dial), guests)
			}
			if w.reason() != "" || w.readings[guests[0].ID].Count != size[1] {
				b.Fatalf("%q: %+v", w.reason(), w.readings[guests[0].ID])
			}

			with := heap()
			w.readings = nil
			b.ReportMetric((with-heap())/(1<<20), "MiB-kept")
			runtime.KeepAlive(w)
			requests, bytes := s.Traffic()
			b.ReportMetric(float64(requests/b.N), "requests/op")
			b.ReportMetric(float64(bytes/b.N)/(1<<20), "MiB-read/op")
		})
	}
}
