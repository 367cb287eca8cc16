package ceph

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/source"
)

// connected returns a Client on the fake cluster. Its callers are in a bubble of synctest, where time passes only
// when nothing else can happen, and which does not end before all goroutines have.
func connected(t *testing.T, f *fakeCluster, edit ...func(*Client)) *Client {
	t.Helper()
	c := New(func(context.Context) (Access, error) { return Access{}, nil }, slog.New(slog.DiscardHandler))
	c.dial = func(Access) (conn, error) { return f, nil }
	for _, e := range edit {
		e(c)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
	return c
}

func read(t *testing.T, c *Client) (Snapshot, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return c.Ceph(ctx)
}

func TestHealthyClusterIsReadWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := connected(t, healthy())
		s, err := read(t, c)
		if err != nil {
			t.Fatal(err)
		}
		if !s.HasMon || !s.HasMgr || s.Mon.Release() != (Release{16, 2, 15, "pacific"}) || s.Mon.Status.Health.Status != "HEALTH_OK" {
			t.Errorf("got %+v", s)
		}
		if s.Mgr.Survivable["host"] != 1 || s.Mgr.Survivable["osd"] != 1 || s.Mgr.OldestInactive == nil || *s.Mgr.OldestInactive != 0 {
			t.Errorf("survivable %v, oldest inactive %v", s.Mgr.Survivable, s.Mgr.OldestInactive)
		}
		for _, st := range c.Stats() {
			if st := st.Status(); !st.Up || !st.Configured {
				t.Errorf("%+v", st)
			}
		}
	})
}

func TestNothingIsReadWithoutQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.edit(t, "status", `"quorum":[0,1,2]`, `"quorum":[]`)
		c := connected(t, f)
		s, err := read(t, c)
		if !errors.Is(err, ErrNoQuorum) || s.HasMon || s.HasMgr || s.Mon.Status.Health.Status != "" {
			t.Fatalf("a monitor without quorum says HEALTH_OK and was believed: %+v, %v", s, err)
		}
		if mon, mgr := f.total(); mon != 1 || mgr != 0 {
			t.Errorf("%d monitor and %d manager commands after the empty quorum", mon-1, mgr)
		}
		st := c.Stats()[0].Status()
		if st.Up || st.Errors["no_quorum"] != 1 {
			t.Errorf("%+v", st)
		}
	})
}

func TestQuorumLostBetweenCommandsDropsAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.fail("osd dump", syscall.ETIMEDOUT)
		s, err := read(t, connected(t, f))
		if !errors.Is(err, ErrTimeout) || s.HasMon {
			t.Fatalf("got %v, %v", s.HasMon, err)
		}
		if n := f.count("df"); n != 0 {
			t.Error("asked on after a timeout")
		}
	})
}

func TestMonitorPartStaysWithoutManager(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.edit(t, "status", `"available":true`, `"available":false`)
		c := connected(t, f)
		s, err := read(t, c)
		if !errors.Is(err, ErrNoManager) || !s.HasMon || s.HasMgr || len(s.Mon.OSDMap.OSDs) != 6 {
			t.Fatalf("got %+v, %v", s.HasMon, err)
		}
		if _, mgr := f.total(); mgr != 0 || f.count("df") != 0 {
			t.Errorf("%d manager commands, %d df", mgr, f.count("df"))
		}
		if st := c.Stats()[1].Status(); st.Up || st.Errors["no_mgr"] != 1 {
			t.Errorf("%+v", st)
		}
	})
}

func TestUnchangedMapsAreReadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		c := connected(t, f)
		if _, err := c.read(t.Context()); err != nil {
			t.Fatal(err)
		}
		f.forget()
		time.Sleep(maxIdleAge)
		if _, err := c.read(t.Context()); err != nil {
			t.Fatal(err)
		}
		if mon, mgr := f.total(); mon != 2 || mgr != 6 {
			t.Errorf("a steady scrape costs %d monitor and %d manager commands: %v", mon, mgr, f.sent)
		}
		for _, tt := range []struct{ name, cmd, old, new, again string }{
			{"OSD map", "status", `"osdmap":{"epoch":27`, `"osdmap":{"epoch":28`, "osd dump osd metadata osd tree osd crush rule dump"},
			{"election", "status", `"election_epoch":8`, `"election_epoch":10`, "mon dump mon metadata"},
			{"file systems", "status", `"fsmap":{"epoch":1`, `"fsmap":{"epoch":2`, "fs dump"},
			{"manager", "mgr stat", `"epoch":5`, `"epoch":6`, "mgr dump mgr metadata"},
		} {
			f.set(tt.cmd, nil)
			_, _ = c.read(t.Context())
			f.edit(t, tt.cmd, tt.old, tt.new)
			if tt.cmd == "mgr stat" {
				time.Sleep(maxSharedAge)
			}
			f.forget()
			if _, err := c.read(t.Context()); err != nil {
				t.Fatal(err)
			}
			for cmd := range f.sent {
				if strings.Contains(tt.again, cmd) != (f.sent[cmd] == 1 && !steady[cmd]) {
					t.Errorf("new epoch of %s: %s asked %d times", tt.name, cmd, f.sent[cmd])
				}
			}
			if f.count(strings.Join(strings.Fields(tt.again)[:2], " ")) != 1 {
				t.Errorf("new epoch of %s: not read again", tt.name)
			}
		}
	})
}

var steady = map[string]bool{
	"status": true, "mgr stat": true, "df": true, "pg stat": true, "osd perf": true, "osd df": true,
	"osd pool stats": true, "pg dump pools": true,
}

func TestAPartThatFailsCostsOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.fail("mgr dump", syscall.EACCES)
		f.text("osd perf", `{"osdstats":`)
		s, err := read(t, connected(t, f))
		if !errors.Is(err, ErrRefused) || !errors.Is(err, ErrAnswer) {
			t.Errorf("got %v", err)
		}
		if !s.HasMon || !s.HasMgr || s.Mgr.Latencies != nil || len(s.Mgr.OSDUsage) != 6 || s.Mon.MgrMap != nil || len(s.Mon.OSDMap.OSDs) != 6 {
			t.Errorf("got %+v", s.Mgr)
		}
	})
}

func TestClearedChecksAreRememberedAndSeverityIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		check := func(severity string) {
			f.edit(t, "status", `"checks":{}`, `"checks":{"OSD_DOWN":{"severity":"`+severity+`","summary":{"message":"1 osds down"}}}`)
		}
		c := connected(t, f)
		for _, step := range []struct {
			name            string
			before          func()
			raised, cleared string // severity
		}{
			{"never raised", func() {}, "", ""},
			{"raised", func() { check("HEALTH_WARN") }, "HEALTH_WARN", ""},
			{"worse", func() { check("HEALTH_ERR") }, "HEALTH_ERR", ""},
			{"cleared", func() { f.set("status", nil) }, "", "HEALTH_ERR"},
		} {
			step.before()
			s, err := read(t, c)
			if err != nil {
				t.Fatal(err)
			}
			if raised := s.Mon.Status.Health.Checks["OSD_DOWN"].Severity; raised != step.raised || s.Mon.Cleared["OSD_DOWN"] != step.cleared {
				t.Errorf("%s: raised %q, cleared %q", step.name, raised, s.Mon.Cleared)
			}
		}
	})
}

func TestAManagerThatHangsCostsOnlyItsPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.hang("pg stat", commandTimeout)
		c := connected(t, f)
		for _, most := range []time.Duration{source.StuckAfter, 0} { // then the call is known to be stuck
			start := time.Now()
			s, err := read(t, c)
			if source.Reason(err) == "" || !s.HasMon || s.HasMgr || s.Mon.OSDMap == nil || time.Since(start) > most {
				t.Errorf("mon %v, mgr %v, %v after %s", s.HasMon, s.HasMgr, err, time.Since(start))
			}
		}
		if n := f.count("pg stat"); n != 1 {
			t.Errorf("%d requests to a manager that hangs", n)
		}
		if st := c.Stats(); st[1].Status().Stuck == 0 || !st[0].Status().Up {
			t.Errorf("monitors %+v, manager %+v", st[0].Status(), st[1].Status())
		}
		time.Sleep(commandTimeout)
		for range 20 {
			start := time.Now()
			if s, err := read(t, c); err == nil || !s.HasMon || time.Since(start) > hungMgrTimeout {
				t.Errorf("%v after %s", err, time.Since(start))
			}
			time.Sleep(15 * time.Second)
		}
		f.set("pg stat", nil)
		if s, err := read(t, c); err != nil || !s.HasMgr {
			t.Errorf("the manager answers again: %v", err)
		}
	})
}

func TestAfterATimeoutTheClientConnectsAgainWithTheCurrentKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, key := healthy(), "old"
		var keys []string
		c := connected(t, f, func(c *Client) {
			c.access = func(context.Context) (Access, error) { return Access{Key: key}, nil }
			c.dial = func(a Access) (conn, error) {
				keys = append(keys, a.Key)
				if a.Key != key {
					return nil, newError(ErrRefused, nil, "refused")
				}
				return f, nil
			}
		})
		if _, err := read(t, c); err != nil {
			t.Fatal(err)
		}
		key = "new"
		f.fail("status", syscall.ETIMEDOUT) // so it is after `ceph auth import`
		if _, err := read(t, c); !errors.Is(err, ErrTimeout) {
			t.Fatal(err)
		}
		f.set("status", nil)
		synctest.Wait()
		if _, err := read(t, c); err != nil || !slices.Equal(keys, []string{"old", "new"}) {
			t.Errorf("%v, connected with %q", err, keys)
		}
	})
}

func TestAnOutageFailsScrapesAtOnceAndEndsByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		var down atomic.Bool
		down.Store(true)
		c := connected(t, f, func(c *Client) {
			c.dial = func(Access) (conn, error) {
				if time.Sleep(connectTimeout); down.Load() {
					return nil, newError(ErrTimeout, nil, "no answer")
				}
				return f, nil
			}
		})
		if _, err := read(t, c); !errors.Is(err, ErrTimeout) && !errors.Is(err, ErrNotConnected) {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for range 20 {
			start := time.Now()
			if s, err := read(t, c); !errors.Is(err, ErrTimeout) || s.HasMon || time.Since(start) > 0 {
				t.Fatalf("%v after %s", err, time.Since(start))
			}
			time.Sleep(time.Second)
		}
		down.Store(false)
		time.Sleep(2*connectTimeout + retryPause)
		if _, err := read(t, c); err != nil {
			t.Error(err)
		}
	})
}

func TestOnlyAFatalKindInTheFirstAttemptEndsTheProgram(t *testing.T) {
	for _, tt := range []struct {
		name  string
		edit  func(*Client)
		want  Kind
		fatal bool
	}{
		{"refused", func(c *Client) {
			c.dial = func(Access) (conn, error) { return nil, newError(ErrRefused, nil, "refused") }
		}, ErrRefused, false},
		{"no key", func(c *Client) {
			c.access = func(context.Context) (Access, error) { return Access{}, ErrKeyring }
		}, ErrKeyring, true},
		{"no key for a Ceph that is installed later", func(c *Client) {
			start := time.Now()
			c.access = func(context.Context) (Access, error) {
				if time.Since(start) < retryPause {
					return Access{}, ErrNotConfigured
				}
				return Access{}, ErrKeyring
			}
		}, ErrKeyring, false},
		{"wrong cluster", func(c *Client) {
			c.access = func(context.Context) (Access, error) { return Access{FSID: "another"}, nil }
		}, ErrWrongCluster, false},
		{"timeout", func(c *Client) {
			c.dial = func(Access) (conn, error) { return nil, newError(ErrTimeout, nil, "no answer") }
		}, ErrTimeout, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := New(func(context.Context) (Access, error) { return Access{}, nil }, slog.New(slog.DiscardHandler))
				c.dial = func(Access) (conn, error) { return healthy(), nil }
				tt.edit(c)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if err := c.Run(ctx, ErrKeyring); errors.Is(err, tt.want) != tt.fatal {
					t.Errorf("Run returned %v", err)
				}
				if _, err := read(t, c); !errors.Is(err, tt.want) {
					t.Errorf("a scrape returns %v", err)
				}
			})
		})
	}
}

func TestAKeyThatIsRepairedAfterTheStartIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var repaired atomic.Bool
		f := healthy()
		c := connected(t, f, func(c *Client) {
			c.dial = func(Access) (conn, error) {
				if !repaired.Load() {
					return nil, ErrRefused
				}
				return f, nil
			}
		})
		if _, err := read(t, c); !errors.Is(err, ErrRefused) {
			t.Fatalf("a scrape returns %v", err)
		}
		repaired.Store(true)
		time.Sleep(2 * retryPause)
		mustRead(t, c)
	})
}

func TestCephThatAppearsLaterIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := Config{ConfFile: filepath.Join(t.TempDir(), "ceph.conf"), User: "client.quorate"}
		c := connected(t, healthy(), func(c *Client) {
			c.access = func(context.Context) (Access, error) { return config.Access() }
		})
		if _, err := read(t, c); !errors.Is(err, ErrNotConfigured) {
			t.Fatal(err)
		}
		if st := c.Stats()[0].Status(); st.Configured || st.Errors["not_configured"] != 0 {
			t.Errorf("%+v", st)
		}
		if err := os.WriteFile(config.ConfFile, []byte("[global]\nkey = x\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(retryPause)
		synctest.Wait()
		if _, err := read(t, c); err != nil {
			t.Error(err)
		}
		if st := c.Stats()[0].Status(); !st.Configured || !st.Up {
			t.Errorf("%+v", st)
		}
	})
}

func TestAccessErrorsNameTheFileAndTheRemedy(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		p := filepath.Join(dir, name)
		if err := os.WriteFile(p, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return p
	}
	good := write("good.keyring", "[client.quorate]\n\tkey = AQsecret==\n")
	other := write("other.keyring", "[client.admin]\n\tkey = AQsecret==\n")
	conf := write("ceph.conf", "[global]\nfsid = f\n[client]\nkeyring = "+dir+"/$name.keyring\n")
	viaConf := write("via.conf", "[client.quorate]\n keyring="+good+"\n")
	bad := write("bad.conf", "[global]\nfsid\n")
	for _, tt := range []struct {
		name string
		o    Config
		want Kind
		says []string
	}{
		{"good", Config{ConfFile: conf, Keyring: good}, "", nil},
		{"keyring named by ceph.conf", Config{ConfFile: viaConf, User: "client.quorate"}, "", nil},
		{"no ceph.conf", Config{ConfFile: dir + "/none"}, ErrNotConfigured, []string{dir + "/none"}},
		{"malformed ceph.conf", Config{ConfFile: bad}, ErrConf, []string{bad + ":2: "}},
		{"key of another user", Config{ConfFile: conf, Keyring: other}, ErrKeyring, []string{other, "client.quorate", "ceph auth get-or-create client.quorate mon 'allow r' mgr 'allow r' -o /etc/ceph/"}},
		{"no keyring", Config{ConfFile: conf, Keyring: dir + "/none.keyring"}, ErrKeyring, []string{dir + "/none.keyring", "-o " + dir}},
		{"unreadable keyring", Config{ConfFile: conf, Keyring: dir}, ErrKeyring, []string{dir, "read access"}},
		{"no keyring anywhere", Config{ConfFile: conf, User: "nobody-here"}, ErrKeyring, []string{dir + "/client.nobody-here.keyring", "/etc/pve/priv/ceph.client.nobody-here.keyring"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.o.User == "" {
				tt.o.User = "client.quorate"
			}
			_, err := tt.o.Access()
			if tt.want == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if !errors.Is(err, tt.want) || strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), "AQsecret") {
				t.Fatalf("got %v", err)
			}
			for _, s := range tt.says {
				if !strings.Contains(err.Error(), s) {
					t.Errorf("%q does not say %q", err, s)
				}
			}
		})
	}
}

func TestKeyringsAreFoundAsLibradosFindsThem(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	host, _ := os.Hostname()
	host, _, _ = strings.Cut(host, ".")
	for conf, tt := range map[string]struct{ keyring, file string }{
		"backup.conf": {"$cluster.$name.keyring", "backup.client.quorate.keyring"},
		"braces.conf": {"${cluster}_${type}_${id}.k", "braces_client_quorate.k"},
		"host.conf":   {"$host.$nothing.k", host + ".$nothing.k"},
		"option.conf": {"$fsid/../${place}2", "cluster2"},
		"other.cfg":   {"$cluster.key", "ceph.key"},
	} {
		t.Run(conf, func(t *testing.T) {
			if err := os.MkdirAll(filepath.Join(dir, "11-22"), 0o700); err != nil {
				t.Fatal(err)
			}
			write(conf, "[global]\nfsid = 11-22\n[client]\nplace = cluster\nkeyring = "+dir+"/"+tt.keyring+"\n")
			write(tt.file, "[client.quorate]\n\tkey = AQ"+tt.file+"\n")
			a, err := Config{ConfFile: filepath.Join(dir, conf), User: "client.quorate"}.Access()
			if err != nil || a.Key != "AQ"+tt.file {
				t.Errorf("%v, a key of %d bytes", err, len(a.Key))
			}
			if text := fmt.Sprintf("%v %+v %s", a, a, a); strings.Contains(text, "AQ") {
				t.Error("the key is printed")
			}
		})
	}
}
