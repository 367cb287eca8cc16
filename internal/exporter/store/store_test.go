package store

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

func mustOpen(t *testing.T, saved string) *Store {
	t.Helper()
	s, err := Open([]byte(saved))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func textOf(t *testing.T, s *Store) string {
	t.Helper()
	data, err := s.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestADamagedSectionCostsOnlyItself(t *testing.T) {
	s := mustOpen(t, `{"version":1,"sections":{"open":{"silentQEMU":{"100":{}}},"selections":7,"ofALaterRelease":[1]}}`)
	if err := s.Continue(&collector.Sources{}, time.Now); err == nil || !strings.Contains(err.Error(), "section selections") {
		t.Errorf("the error is %v", err)
	}

	want := `{"version":1,"sections":{"ofALaterRelease":[1],"open":{"silentQEMU":{"100":{}}},"owners":{"version":1},"selections":[]}}`
	if got := textOf(t, s); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if _, err := s.NewTracker(time.Now()); err != nil {
		t.Errorf("a file without the keys of the tracker: %v", err)
	}
}

func TestAnUnknownFileGivesAnEmptyStore(t *testing.T) {
	for _, saved := range []string{`{"version":2,"sections":{"open":{}}}`, `{"version":1,`, `[]`, `null`} {
		s, err := Open([]byte(saved))
		if got := textOf(t, s); err == nil || got != `{"version":1,"sections":{}}` {
			t.Errorf("%s: got %s, and the error %v", saved, got, err)
		}
	}
}

// After a downgrade, the tracker of the older release gets the whole file.
func TestTheTrackerAloneReadsTheFile(t *testing.T) {
	s := mustOpen(t, "")
	began := time.Unix(1_800_000_000, 0)
	_, err := s.NewTracker(began)
	if err = errors.Join(err, s.Continue(&collector.Sources{}, time.Now)); err != nil {
		t.Fatal(err)
	}

	tracker, err := faults.New([]byte(textOf(t, s)), began.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if got := tracker.Observe(faults.Reading{State: stateAt(began.Add(time.Hour))}).Began; !got.Equal(began) {
		t.Errorf("it remembers since %s, want %s", got, began)
	}
}

func TestTheOldFilesOfTheBackupsAreReadOnlyOnce(t *testing.T) {
	reads := 0
	readOld := func() ([]byte, error) {
		reads++
		return []byte(`{"version":1,"seen":{},"open":[{"vmid":100}]}`), nil
	}

	saved := ""
	for range 2 {
		s := mustOpen(t, saved)
		tracker, err := s.NewBackupTracker(watch.BackupSources{}, readOld)
		if err != nil || !tracker.Failed().Any || reads != 1 {
			t.Fatalf("got %+v after %d reads, and the error %v", tracker.Failed(), reads, err)
		}
		saved = textOf(t, s)
	}
}

func TestEachChangeIsSavedOnceAndAFailedSaveIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, "")
		var src collector.Sources
		tracker, err := s.NewTracker(time.Now())
		if err = errors.Join(err, s.Continue(&src, time.Now)); err != nil {
			t.Fatal(err)
		}

		var written []string
		var failure error
		s.SaveWith(func(data []byte) error {
			if failure == nil {
				written = append(written, string(data))
			}
			return failure
		})
		fail := func(err error) { s.mu.Lock(); defer s.mu.Unlock(); failure = err }
		record := s.Record("record")
		begin := func(job string) {
			src.Open.Follow(faults.FailedReplication, []faults.Fault{{Object: job}}, func(*faults.Fault) pve.Bool { return pve.Bool{} })
		}
		expect := func(writes int, last string) {
			t.Helper()
			time.Sleep(time.Minute + saveInterval/10)
			s.mu.Lock()
			defer s.mu.Unlock()
			if len(written) != writes || !strings.Contains(written[writes-1], last) {
				t.Fatalf("got %q, want %d writes, the last with %s", written, writes, last)
			}
		}

		ctx, stop := context.WithCancel(t.Context())
		go s.Run(ctx, func(error) {})
		expect(1, `"began"`)

		fail(errors.New("the disk is full"))
		begin("100-0")
		expect(1, `"began"`)
		if !tracker.Observe(faults.Reading{State: stateAt(time.Now())}).Unsaved {
			t.Error("the failed save is not reported")
		}
		fail(nil)
		expect(2, "100-0")

		begin("101-0")
		stop()
		expect(3, "101-0")

		if err := record.Save([]byte(`"after the end"`)); err != nil {
			t.Fatal(err)
		}
		expect(4, `"record":"after the end"`)
	})
}

func stateAt(at time.Time) cluster.State { return cluster.State{At: at} }

func TestANoteAndADelayedRecordCostNoWriteOfTheState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, "")
		written := make(chan string, 100)
		s.SaveWith(func(data []byte) error { written <- string(data); return nil })
		s.KeepNote(nil, func(data []byte) error { written <- string(data); return nil })
		expect := func(after time.Duration, want ...string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()

			var got []string
			for len(written) > 0 {
				got = append(got, <-written)
			}
			if !slices.Equal(got, want) {
				t.Fatalf("wrote %q, want %q", got, want)
			}
		}

		record := s.Record("r")
		ctx, stop := context.WithCancel(t.Context())
		go s.Run(ctx, func(error) {})
		expect(time.Minute, `{"version":1,"sections":{}}`)

		if err := record.SaveNote([]byte("note")); err != nil {
			t.Fatal(err)
		}
		record.SaveLater([]byte("1"))
		expect(maxSaveDelay-time.Minute, "note")

		record.SaveLater([]byte("2"))
		expect(2*time.Minute, `{"version":1,"sections":{"r":2}}`)
		expect(2 * maxSaveDelay)

		record.SaveLater([]byte("3"))
		stop()
		expect(0, `{"version":1,"sections":{"r":3}}`)

		record.SaveLater([]byte("4"))
		expect(0, `{"version":1,"sections":{"r":4}}`)
	})
}
