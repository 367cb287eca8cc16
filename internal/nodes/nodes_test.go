package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

// recorder is a Set that notes what reaches it.
type recorder struct {
	calls  []string
	stdin  string // of the last command
	stdout string
	err    error
	armed  bool            // the dead-man switch
	data   json.RawMessage // what every call answers
	mu     sync.Mutex
}

func (r *recorder) API(string) pve.API { return r }
func (r *recorder) Shell(string) Shell { return r }

func (r *recorder) note(s string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, s)
	return r.err
}

func (r *recorder) Do(_ context.Context, method, path string, _ pve.Params, out any) error {
	if r.data != nil && out != nil {
		return errors.Join(json.Unmarshal(r.data, out), r.note(method+" "+path))
	}
	return r.note(method + " " + path)
}
func (r *recorder) Run(_ context.Context, c Command) (Output, error) {
	if c.String() == RestoreArmed().String() {
		if r.armed {
			return Output{}, nil
		}
		return Output{}, &CommandError{Node: "pve1", Command: c.String(), Code: 3}
	}
	r.stdin = string(c.Stdin)
	return Output{Stdout: r.stdout}, r.note(c.String())
}

func TestReadOnlyLetsNothingButReadsPass(t *testing.T) {
	r := &recorder{}
	s := ReadOnly(r)
	a, sh := s.API("pve1"), s.Shell("pve1")
	ctx := t.Context()
	if err := a.Do(ctx, "GET", "/version", nil, nil); err != nil {
		t.Error(err)
	}
	if _, err := sh.Run(ctx, ReadFile("/etc/hostname")); err != nil {
		t.Error(err)
	}
	run := func(c Command) error { _, err := sh.Run(ctx, c); return err }
	for name, err := range map[string]error{
		"post":                               a.Do(ctx, "POST", "/x", nil, nil),
		"put":                                a.Do(ctx, "PUT", "/x", nil, nil),
		"delete":                             a.Do(ctx, "DELETE", "/x", nil, nil),
		"install":                            run(InstallCeph("no-subscription", "squid")),
		"config":                             run(Change("ceph", "config", "set", "osd", "a", "1")),
		"write":                              run(WriteFile("/x", "0644", nil)),
		"packages":                           run(InstallPackages("x")),
		"join":                               run(JoinBySSH("192.0.2.1", nil)),
		"qdevice":                            run(Change("pvecm", "qdevice", "setup", "192.0.2.1")),
		"cephx":                              run(CreateCephClient("client.x")),
		"crush rule":                         run(CreateCrushRule("r", "osd", "")),
		"dead-man":                           run(armRestore(DeadManTime)),
		"a command that nobody said to read": run(Command{Argv: []string{"cat", "/x"}}),
	} {
		var w *WriteError
		if !errors.As(err, &w) || Passing(err) {
			t.Errorf("%s: %v, want a WriteError that is not tried again", name, err)
		}
	}
	if want := []string{"GET /version", "cat /etc/hostname"}; !slices.Equal(r.calls, want) {
		t.Errorf("passed %v, want %v", r.calls, want)
	}
}

func TestPveshSpeaksTheAPI(t *testing.T) {
	for _, tt := range []struct {
		name   string
		call   func(p pvesh, out *string) error
		stdout string
		want   string
		out    string
	}{
		{"get with a query", func(p pvesh, out *string) error {
			return p.Do(t.Context(), "GET", "/nodes/a/tasks?source=active", nil, out)
		}, `"x"`,
			"pvesh get /nodes/a/tasks --source active --output-format json", "x"},
		{"create", func(p pvesh, out *string) error {
			return p.Do(t.Context(), "POST", "/cluster/config", pve.Params{"link0": "10.0.0.1,priority=5", "clustername": "c1", "force": true}, out)
		}, "Writing corosync config\n\"UPID:a:1\"\n", "pvesh create /cluster/config --clustername c1 --force 1 --link0 10.0.0.1,priority=5 --output-format json", "UPID:a:1"},
		{"set", func(p pvesh, out *string) error { return p.Do(t.Context(), "PUT", "/x", pve.Params{"n": 3}, nil) }, "", "pvesh set /x --n 3 --output-format json", ""},
		{"delete", func(p pvesh, out *string) error { return p.Do(t.Context(), "DELETE", "/x", nil, nil) }, "", "pvesh delete /x --output-format json", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := &recorder{stdout: tt.stdout}
			var out string
			if err := tt.call(pvesh{r}, &out); err != nil || !slices.Equal(r.calls, []string{tt.want}) || out != tt.out {
				t.Errorf("ran %v, got %q, %v", r.calls, out, err)
			}
		})
	}
}

func TestPveshNeverPutsASecretOnACommandLine(t *testing.T) {
	r := &recorder{}
	err := pvesh{r}.Do(t.Context(), "POST", "/storage", pve.Params{"password": "hunter2", "storage": "pbs"}, nil)
	if err != nil || len(r.calls) != 1 || strings.Contains(r.calls[0], "hunter2") || r.stdin != "--password\x00hunter2" {
		t.Errorf("ran %v with stdin %q, error %v", r.calls, r.stdin, err)
	}
}

func TestPveshFailuresAreLikeThoseOfTheAPI(t *testing.T) {
	for _, tt := range []struct {
		stderr  string
		kind    pve.Kind
		passing bool
	}{
		{"400 Parameter verification failed.\nfoo: property is not defined", pve.Client4xx, false},
		{"cluster not ready - no quorum?", pve.NoQuorum, true},
		{"storage 'x' does not exist", pve.Server, false},
		{"can't lock file '/var/lock/x' - got timeout", pve.Server, true},
	} {
		r := &recorder{err: &CommandError{Node: "pve1", Code: 255, Stderr: tt.stderr}}
		err := pvesh{r}.Do(t.Context(), "POST", "/x", nil, nil)
		if !pve.IsKind(err, tt.kind) || Passing(err) != tt.passing || !strings.Contains(err.Error(), "pve1") {
			t.Errorf("%q: %v (passing %t), want kind %s", tt.stderr, err, Passing(err), tt.kind)
		}
	}
}

func TestWhichErrorsAreWorthLookingAgain(t *testing.T) {
	server := func(text string) error { return &pve.Error{Kind: pve.Server, Status: 500, Text: text} }
	for _, tt := range []struct {
		name string
		err  error
		want bool
	}{
		{"nothing", nil, false},
		{"595", &pve.Error{Kind: pve.NodeUnreachable, Status: 595}, true},
		{"596", &pve.Error{Kind: pve.NodeUnreachable, Status: 596}, true},
		{"a lost reply", &pve.Error{Kind: pve.Truncated}, true},
		{"nobody listens", &pve.Error{Kind: pve.Refused}, true},
		{"too late", &pve.Error{Kind: pve.Timeout}, true},
		{"no quorum", &pve.Error{Kind: pve.NoQuorum, Status: 500}, true},
		{"503", &pve.Error{Kind: pve.Server, Status: 503}, true},
		{"cfs lock", server("error with cfs lock 'file-storage_cfg': got lock request timeout"), true},
		{"file lock", server("can't lock file '/var/lock/qemu-server/lock-100.conf' - got timeout"), true},
		{"migrating", server("VM is locked (migrate)"), true},
		{"digest", server("detected modified configuration - file changed by other user? Try again."), true},
		{"wrapped", fmt.Errorf("pve2: %w", server("got lock request timeout")), true},
		{"exists already", server("create storage failed: storage ID 'x' already defined"), false},
		{"other 500", server("not a valid block device"), false},
		{"a read that failed, whatever it says", &pve.Error{Kind: pve.Server, Status: 500, Method: "GET", Text: "partial read"}, true},
		{"400", &pve.Error{Kind: pve.Client4xx, Status: 400}, false},
		{"403", &pve.Error{Kind: pve.Forbidden, Status: 403}, false},
		{"501", &pve.Error{Kind: pve.NotImplemented, Status: 501}, false},
		{"401", &pve.Error{Kind: pve.Unauthorized, Status: 401}, false},
		{"another certificate", &pve.Error{Kind: pve.TLS}, false},
		{"a broken SSH connection", &LostError{"pve1", "x", errors.New("EOF")}, true},
		{"a failed command", &CommandError{Node: "pve1", Code: 1}, false},
		{"we gave up", &LostError{"pve1", "x", context.Canceled}, false},
	} {
		if got := Passing(tt.err); got != tt.want {
			t.Errorf("%s: %t, want %t", tt.name, got, tt.want)
		}
	}
}

func TestAnArmedDeadManSwitchKeepsItsCopyOfTheNetwork(t *testing.T) {
	r := &recorder{armed: true}
	if _, err := ArmDeadMan(t.Context(), r); err == nil || len(r.calls) > 0 {
		t.Errorf("error %v, ran %q", err, r.calls)
	}
}

func TestTheDeadManSwitchIsArmedBeforeAndReleasedAfter(t *testing.T) {
	r := &recorder{}
	d, err := ArmDeadMan(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"cp --preserve /etc/network/interfaces /etc/network/interfaces.quorate",
		"sync /etc/network/interfaces.quorate",
		"systemd-run --collect --unit=quorate-network-restore --on-active=120 --timer-property=AccuracySec=1s /bin/sh -c '" +
			"rm -f /etc/network/interfaces.new; ! cmp -s /etc/network/interfaces.quorate /etc/network/interfaces && " +
			"cp --preserve /etc/network/interfaces.quorate /etc/network/interfaces && ifreload -a; " +
			"rm -f " + RestoreDropIn + "; systemctl stop quorate-network-restore.timer'",
		"install -D -m 0644 /dev/stdin " + RestoreDropIn,
		"sync " + RestoreDropIn,
		"rm -f " + RestoreDropIn,
		"systemctl stop quorate-network-restore.timer",
	}
	if !slices.Equal(r.calls, want) {
		t.Errorf("ran\n%s", strings.Join(r.calls, "\n"))
	}
}

type shellFunc func(Command) (Output, error)

func (f shellFunc) Run(_ context.Context, c Command) (Output, error) { return f(c) }

func TestReadExporter(t *testing.T) {
	for process, want := range map[string]string{
		"/usr/bin/quorate serve": "http://localhost:9921/metrics?collect[]=disk",
		"/usr/bin/quorate serve --web.listen-address=:9100 --no-collector.links":                           "http://localhost:9100/metrics?collect[]=disk",
		"/usr/bin/quorate serve --web.listen-address=10.0.0.1:9921 --web.config.file=/etc/quorate/web.yml": "https://10.0.0.1:9921/metrics?collect[]=disk",
		"/usr/bin/quorate serve " + secure.Flag:                                                            "https://quorate-exporter/metrics?collect[]=disk",
	} {
		var got Command
		shell := shellFunc(func(c Command) (Output, error) { got = c; return Output{Stdout: "abc  authkey"}, nil })
		if _, err := FindExporter(t.Context(), shell, process).Read(t.Context(), "disk"); err != nil || got.Argv[len(got.Argv)-1] != want {
			t.Errorf("%s: %s, %v, want %s", process, got.Argv, err, want)
		}
		password := secure.PagerPassword("abc")
		if hasLogin := strings.Contains(string(got.Stdin), password); hasLogin != strings.Contains(process, "quorate/web.yml") || strings.Contains(got.String(), password) {
			t.Errorf("%s: runs %s with the input %q", process, got, got.Stdin)
		}
	}
}

func TestOutputBeyondTheLimitIsDiscarded(t *testing.T) {
	for limit, want := range map[int]string{0: "abcabcabc", 4: "abca"} {
		b := NewOutputBuffer(Command{maxOutput: limit})
		for range 3 {
			if n, err := b.Write([]byte("abc")); n != 3 || err != nil {
				t.Errorf("limit %d: wrote %d bytes: %v", limit, n, err)
			}
		}
		if b.String() != want {
			t.Errorf("limit %d: kept %q, want %q", limit, b, want)
		}
	}
}
