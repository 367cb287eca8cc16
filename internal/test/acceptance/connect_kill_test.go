package acceptance

import (
	"bufio"
	"context"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/test/testkit"
)

// changeLine matches the line that connect prints before it begins a change. The group is the name of the step.
var changeLine = regexp.MustCompile(`^\[ *\d+%\] ([\w-]+)`)

// newScriptedSite returns a site on which the command runs without a question.
func newScriptedSite(t *testing.T) (s *connectSite, command string) {
	t.Helper()
	s = newConnectSite(t, debian12)
	s.watchPorts(t)
	s.sh(t, "install -D -m 600 /root/key /root/.ssh/id_ed25519")
	return s, strings.Replace(readmeCommands(t)[1], "quorate", "/program", 1) + " --yes --accept-new-host-keys"
}

// runUntil runs a command without a terminal, and kills it with its children at the first line for which stop returns true.
// A command that ends before must succeed.
func (s *connectSite) runUntil(t *testing.T, command string, stop func(line string) bool) (output string, wasKilled bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	cmd := s.rootCommand(ctx, "sh", "-c", "exec "+command+" 2>&1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	for lines := bufio.NewScanner(pipe); !wasKilled && lines.Scan(); {
		output += lines.Text() + "\n"
		wasKilled = stop(lines.Text())
	}
	if wasKilled {
		cancel()
	}
	err = cmd.Wait()
	// That was only nsenter. A killed program keeps its lock until its last write has ended.
	polling.Until(t, "the end of all processes of the run", func() bool { return syscall.Kill(-cmd.Process.Pid, 0) != nil })
	t.Logf("\n# %s\n%s(%v)", command, output, err)
	if err != nil && !wasKilled {
		t.Fatal("connect has failed")
	}
	return output, wasKilled
}

// installation returns what must be the same after each way to a finished run: the files, the contents of those without a secret of
// their own, and the services.
func (s *connectSite) installation(t *testing.T) string {
	t.Helper()
	return s.sh(t, `find /etc/quorate /etc/prometheus /etc/default /etc/systemd/system /usr/local/bin /usr/local/lib /usr/local/share \
	/var/lib/quorate-connect -printf '%p %u:%g %m\n' | sort
find /etc/prometheus /etc/default /etc/systemd/system /etc/quorate/pve/flags -type f ! -name '*.pem' ! -name '*.password' ! -name quorate-alertmanager-web.yml |
	sort | xargs sha256sum
ls /usr/sbin/policy-rc.d 2>&1 || true
dpkg --audit
systemctl show --property=Id,ActiveState,UnitFileState,NeedDaemonReload quorate@pve prometheus prometheus-alertmanager
for unit in prometheus prometheus-alertmanager; do ps -ww -o args= -p "$(systemctl show -P MainPID $unit)"; done`)
}

// wantConverged checks the machine after a finished run.
func (s *connectSite) wantConverged(t *testing.T, command, output, want string) {
	t.Helper()
	if diff := cmp.Diff(want, s.installation(t)); diff != "" {
		t.Errorf("the machine differs from one without a kill:\n%s", diff)
	}
	if len(s.ntfy.messages()) == 0 {
		t.Fatal("no run has sent a test message")
	}
	s.awaitOnPage(t, output, firstGroup(t, s.ntfy.await(t, testMessageTitle), linkPattern), "guest5")
	s.wantNoChange(t, command)
}

func never(string) bool { return false }

func TestLabConnectContinuesAfterAKill(t *testing.T) {
	testkit.ReleaseOnly(t)
	var steps []string
	var want string
	t.Run("no kill", func(t *testing.T) {
		s, command := newScriptedSite(t)
		output, _ := s.runUntil(t, command, never)
		for line := range strings.Lines(output) {
			if found := changeLine.FindStringSubmatch(line); found != nil && !slices.Contains(steps, found[1]) {
				steps = append(steps, found[1])
			}
		}
		want = s.installation(t)
	})
	if len(steps) < 5 {
		t.Fatalf("a run without a kill has only the steps %q", steps)
	}

	for _, step := range steps {
		t.Run("in the step "+step, func(t *testing.T) {
			t.Parallel()
			s, command := newScriptedSite(t)
			_, wasKilled := s.runUntil(t, command, func(line string) bool {
				found := changeLine.FindStringSubmatch(line)
				return found != nil && found[1] == step
			})
			if !wasKilled {
				t.Fatal("the run lacks this step")
			}

			output, _ := s.runUntil(t, command, never)
			s.wantConverged(t, command, output, want)
		})
	}

	t.Run("while dpkg unpacks", func(t *testing.T) {
		t.Parallel()
		s, command := newScriptedSite(t)

		// As in a loss of power, all processes of the run end. A file that dpkg has not yet merged into its status shows that it works.
		s.sh(t, "systemd-run --unit=first-run --setenv=HOME=/root "+command)
		s.sh(t, `timeout 300 sh -c 'until grep -qs "^Package: prometheus" /var/lib/dpkg/updates/*; do sleep 0.05; done'
systemctl kill --signal=KILL first-run`)
		polling.Until(t, "the end of the first run", func() bool { return s.sh(t, "systemctl show -P ActiveState first-run") == "failed\n" })

		output, _ := s.runUntil(t, command, never)
		s.wantConverged(t, command, output, want)
	})

	// Each run is killed in the first change that no earlier run has begun.
	t.Run("in each change", func(t *testing.T) {
		t.Parallel()
		s, command := newScriptedSite(t)
		begun := map[string]bool{}
		isNewChange := func(line string) bool {
			_, change, _ := strings.Cut(line, ": ")
			if !changeLine.MatchString(line) || strings.HasPrefix(change, "done in ") || begun[change] {
				return false
			}
			begun[change] = true
			return true
		}

		for range 60 {
			if output, wasKilled := s.runUntil(t, command, isNewChange); !wasKilled {
				t.Logf("%d runs were killed", len(begun))
				s.wantConverged(t, command, output, want)
				return
			}
		}
		t.Error("the runs make no progress")
	})
}
