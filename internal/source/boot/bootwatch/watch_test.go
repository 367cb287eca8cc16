package bootwatch

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/test/journalsim"
)

// A node has a journal and a clock. Its first boot has begun.
type node struct {
	journalsim.Journal
	now    time.Time
	config Config
}

func newNode(t *testing.T) *node {
	n := &node{now: time.Date(2026, 3, 4, 2, 0, 0, 0, time.UTC)}
	n.config = Config{
		Node: "pve1", Root: n, Journalctl: n.Run, StateFile: filepath.Join(t.TempDir(), "boot"),
		Now: func() time.Time { return n.now }, Log: slog.New(slog.DiscardHandler),
	}
	n.boot()
	return n
}

func (n *node) boot() {
	n.now = n.now.Add(time.Minute)
	n.Boot(n.now)
	n.now = n.now.Add(time.Hour)
}

// log adds lines of the form "PROGRAM MESSAGE", 10 s apart.
func (n *node) log(lines ...string) {
	for _, line := range lines {
		n.now = n.now.Add(10 * time.Second)
		program, message, _ := strings.Cut(line, " ")
		n.Log(n.now, program, message)
	}
}

func update(t *testing.T, w *Watch) (View, error) {
	w.Update(t.Context())
	return w.View(t.Context())
}

// why starts an exporter.
func (n *node) why(t *testing.T) string {
	t.Helper()
	v, err := update(t, New(n.config))
	if err != nil {
		t.Fatal(err)
	}
	return v.Why.Sentence()
}

const (
	warning   = "watchdog-mux client (PID 7) watchdog is about to expire"
	expired   = "watchdog-mux client (PID 7) watchdog expired - disable watchdog updates"
	withdrawn = "watchdog-mux client (PID 7) watchdog was updated before expiring"
	noQuorum  = "pmxcfs [status] notice: node lost quorum"

	orderly   = "orderly shutdown or reboot"
	noReason  = "unknown: the journal shows no reason (power loss, reset or freeze)"
	noJournal = "reason unknown (the earlier journal is missing)"
)

// The numbers are those of docs/dev/outages.md. The lines are those that the programs write in such a fault, not those of the accounts.
func TestReasonsOfKnownOutages(t *testing.T) {
	const fence = "reset by the HA watchdog; before that, "
	for _, tt := range []struct {
		name string
		end  []string
		want string
	}{
		{"1, 2: a switch fails", []string{"kernel ixgbe 0000:01:00.0 eno1: NIC Link is Down", "corosync [KNET  ] host: host: 2 has no active links", noQuorum, warning, expired}, fence + "a network port lost its link"},
		{"3: ports are swapped", []string{"corosync [KNET  ] link: host: 2 link: 0 is down", noQuorum, warning}, fence + "a corosync link went down"},
		{"4: token timeouts", []string{"corosync [TOTEM ] Token has not been received in 2737 ms", noQuorum, warning, expired}, fence + "corosync lost its token"},
		{"5, 6: a driver hangs", []string{"kernel e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:", noQuorum, warning}, fence + "a network driver hung"},
		{"6: a driver hangs, and the owner resets the node", []string{"kernel e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:"}, noReason + "; before that, a network driver hung"},
		{"13 to 15: the cluster file system hangs with quorum", []string{"pmxcfs [dcdb] notice: cpg_send_message retry 100", warning, expired}, "reset by the HA watchdog"},
		{"16: a CPU fault", []string{"kernel mce: [Hardware Error]: CPU 3: Machine Check Exception", warning, expired}, fence + "the kernel logged a hardware error"},
		{"17: nothing is logged", []string{"CRON session closed"}, noReason},
		{"18, 34: the other nodes are gone", []string{noQuorum, warning}, fence + "the node lost quorum"},
		{"the node has outlived a warning", []string{warning, "CRON a", "CRON b", "CRON c", "CRON d"}, noReason},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNode(t)
			n.log(tt.end...)
			n.boot()
			if got := n.why(t); got != tt.want {
				t.Errorf("%q, want %q", got, tt.want)
			}
		})
	}
}

func TestAJournalWithoutThePreviousBootIsNeitherOrderlyNorAnAlarm(t *testing.T) {
	for name, prepare := range map[string]func(*node){
		"the first boot": func(*node) {},
		"it is not persistent": func(n *node) {
			n.boot()
			n.Volatile = true
		},
		"it is no longer persistent": func(n *node) {
			n.Shutdown(n.now)
			n.boot()
			old := &journalsim.Journal{Boots: n.Boots[:1]}
			n.config.Journalctl = old.Run
		},
		"it was not persistent in the boot before": func(n *node) {
			n.Shutdown(n.now)
			n.boot()
			n.why(t)
			n.boot()
			n.Boots = slices.Delete(n.Boots, 1, 2)
		},
	} {
		n := newNode(t)
		prepare(n)
		if v, err := update(t, New(n.config)); v.Why.Sentence() != noJournal || v.Why.Reason != bootreason.Unknown || v.Why.Unexpected() || err != nil {
			t.Errorf("%s: %+v, %v", name, v, err)
		}
	}
}

func TestAWrongClockDoesNotHideThePreviousBoot(t *testing.T) {
	n := newNode(t)
	n.boot()
	n.Shutdown(n.now)
	n.boot()
	listed := &journalsim.Journal{Boots: []*journalsim.Boot{n.Boots[2], n.Boots[0], n.Boots[1]}}
	n.config.Journalctl = listed.Run
	if got := n.why(t); got != orderly {
		t.Error(got)
	}
}

func TestTheReasonIsReadOnceForEachBoot(t *testing.T) {
	n := newNode(t)
	n.boot()
	n.Pstore(n.now, "Panic#1 Part1\n<0>[5.1] Kernel panic - not syncing: Fatal exception\n")
	first := n.why(t)
	n.Boots = n.Boots[1:] // journald has removed it
	if second := n.why(t); first != "kernel panic" || second != first {
		t.Errorf("%q, then %q", first, second)
	}
	n.Shutdown(n.now)
	n.boot()
	if got := n.why(t); got != orderly {
		t.Errorf("next boot: %q", got)
	}
	for _, damaged := range []string{"", "{", `{"boot":"` + n.Boots[1].ID + `","why":{"reason":"free text","journal":"read"}}`} {
		if err := os.WriteFile(n.config.StateFile, []byte(damaged), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := n.why(t); got != orderly {
			t.Errorf("with the state %q: %q", damaged, got)
		}
	}
}

func TestAJournalThatCannotBeReadIsUnknownUntilItCan(t *testing.T) {
	for _, failing := range []string{"--list-boots", "--reverse", "SYSLOG_IDENTIFIER=systemd-pstore"} {
		n := newNode(t)
		n.Shutdown(n.now)
		n.boot()
		failures := 0
		n.config.Journalctl = func(ctx context.Context, argv []string, read func(io.Reader) error) error {
			if slices.Contains(argv, failing) {
				failures++
				return errors.New("Input/output error")
			}
			return n.Run(ctx, argv, read)
		}
		w := New(n.config)
		for range 120 {
			if v, err := update(t, w); err == nil || v.Why != (bootreason.Summary{Reason: bootreason.Unknown, Journal: bootreason.JournalUnreadable}) {
				t.Fatalf("%s: %+v, %v", failing, v, err)
			}
			n.now = n.now.Add(Every)
		}
		failing = "nothing"
		n.now = n.now.Add(maxRetryPause)
		if v, err := update(t, w); err != nil || v.Why.Sentence() != orderly || failures > 10 {
			t.Errorf("after %d failures in an hour: %+v, %v", failures, v, err)
		}
	}
}

func TestAJournalctlThatHangsIsAnErrorAndIsNotStartedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		release, calls := make(chan struct{}), make(chan struct{}, 10)
		defer close(release)
		n.config.Journalctl = func(context.Context, []string, func(io.Reader) error) error {
			calls <- struct{}{}
			<-release
			return nil
		}
		w := New(n.config)
		for range 3 {
			if v, err := update(t, w); err == nil || v.Why.Journal != bootreason.JournalUnreadable || len(calls) != 1 {
				t.Errorf("%d calls: %+v, %v", len(calls), v, err)
			}
		}
	})
}

func TestIncidentsOfTheCurrentBoot(t *testing.T) {
	n := newNode(t)
	n.log(warning, withdrawn)
	n.Kill(n.now, "qemu/99")
	n.boot()
	w := New(n.config)
	if v, _ := update(t, w); !v.NearMiss.IsZero() || len(v.Killed) > 0 {
		t.Errorf("from the boot before: %+v", v)
	}
	n.log(warning, withdrawn)
	n.Kill(n.now, "qemu/100")
	w.Update(t.Context())
	n.Kill(n.now, "lxc/101")
	for _, w := range []*Watch{w, New(n.config)} {
		v, err := update(t, w)
		if err != nil || !v.NearMiss.Equal(n.now) || len(v.Killed) != 2 || !v.Killed["qemu/100"].Equal(n.now) || !v.Killed["lxc/101"].Equal(n.now) {
			t.Errorf("%+v, %v", v, err)
		}
	}
	n.now = n.now.Add(killRetention + time.Second)
	if v, _ := update(t, w); len(v.Killed) > 0 {
		t.Errorf("a day later: %+v", v)
	}
}

func TestAFloodIsReadInParts(t *testing.T) {
	n := newNode(t)
	n.log("kernel first")
	w := New(n.config)
	w.Update(t.Context())
	n.Log(n.now, "kernel", strings.Repeat("x", 2*lineLimit))
	for range 50 {
		n.Log(n.now, "kernel", strings.Repeat("x", outputLimit/50))
	}
	n.log(warning, withdrawn)
	first, _ := update(t, w)
	if second, err := update(t, w); !first.NearMiss.IsZero() || second.NearMiss.IsZero() || err != nil {
		t.Errorf("%+v, then %+v, %v", first, second, err)
	}
}

func TestDamagedOutputGivesOnlyKnownValuesAndNeverOrderly(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		n := newNode(t)
		n.config.StateFile = ""
		n.log(noQuorum, warning, expired)
		n.boot()
		n.config.Journalctl = func(ctx context.Context, argv []string, read func(io.Reader) error) error {
			return n.Run(ctx, argv, func(whole io.Reader) error {
				text, _ := io.ReadAll(whole)
				if len(text) > 0 && r.IntN(2) == 0 {
					text[r.IntN(len(text))] = byte(r.IntN(256))
					text = text[:len(text)-r.IntN(2)*r.IntN(len(text))]
				}
				return read(strings.NewReader(string(text)))
			})
		}
		if v, _ := update(t, New(n.config)); !v.Why.Valid() || v.Why.Reason == bootreason.Orderly {
			t.Fatalf("%+v", v)
		}
	}
}

func TestJournalctlEndsAProgramWithTooMuchOutputAndReportsErrors(t *testing.T) {
	some := func(r io.Reader) error { _, err := io.CopyN(io.Discard, r, 10); return err }
	if err := Journalctl(t.Context(), []string{"yes"}, some); err != nil {
		t.Error(err)
	}
	if err := Journalctl(t.Context(), []string{"sh", "-c", "echo no access >&2; exit 1"}, some); err == nil || !strings.Contains(err.Error(), "no access") {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := Journalctl(ctx, []string{"sleep", "600"}, some); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}
