package acceptance

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Patterns for the titles of messages. A bundle has the name of the cluster at another place.
const (
	testMessageTitle    = "CRITICAL Test alert of Quorate home"
	nodeDownTitle       = "CRITICAL home: Node pve3 is offline in the cluster"
	bundleNodeDownTitle = `CRITICAL Node pve3 is offline in the cluster \(home\)`
)

// followREADME types the commands of the README, and returns the transcript of the last one.
func (s *connectSite) followREADME(t *testing.T) (last transcript) {
	t.Helper()
	inputs := 0
	for _, command := range readmeCommands(t) {
		last = s.mustType(t, command)
		inputs += 1 + last.answers
		t.Logf("%s took %s, and needed %d answers", command, last.took, last.answers)
	}

	// Two commands, the host key, the password and the plan.
	if inputs != 5 {
		t.Errorf("the README needs %d inputs, want 5", inputs)
	}
	if len(s.ntfy.messages()) == 0 {
		t.Error("connect has ended before its test message")
	}
	return last
}

// loginIn returns the login that the output of connect names.
func (s *connectSite) loginIn(t *testing.T, output string) browserLogin {
	t.Helper()
	password := s.sh(t, "cat "+firstGroup(t, output, `Log in as admin\. The password is in (\S+)\.\n`))
	return browserLogin{strings.TrimSpace(password), s.sh(t, "cat /etc/quorate/pve/page-ca.pem")}
}

// openPageWith requests a URL from another machine. It verifies the certificate.
func (s *connectSite) openPageWith(t *testing.T, login browserLogin, url string) (string, error) {
	t.Helper()
	return monitoring{connectSite: s, browserLogin: login}.open(t, url, nil)
}

// awaitOnPage waits until the page at a URL matches each pattern.
func (s *connectSite) awaitOnPage(t *testing.T, output, url string, patterns ...string) {
	t.Helper()
	s.awaitOnPageWith(t, s.loginIn(t, output), url, patterns...)
}

func (s *connectSite) awaitOnPageWith(t *testing.T, login browserLogin, url string, patterns ...string) {
	t.Helper()
	monitoring{connectSite: s, browserLogin: login}.awaitPage(t, url, patterns...)
}

// configuredDirs has the directories in which connect may write.
const configuredDirs = "/etc /usr/local/bin /usr/local/lib /usr/local/share /var/lib/quorate-connect"

// lastChanges returns when each file was written, when each service has started, and when each has loaded its configuration.
func (s *connectSite) lastChanges(t *testing.T) string {
	t.Helper()
	changes := s.sh(t, "find "+configuredDirs+` -printf '%p %C@\n' | sort
systemctl show --property=Id,InvocationID quorate@pve prometheus prometheus-alertmanager`)
	for _, port := range []string{"9090", "9093"} {
		changes += firstGroup(t, s.getLocally(t, port+"/metrics"), `\n(\w+_config_last_reload_success_timestamp_seconds .*\n)`)
	}
	return changes
}

// getLocally returns the answer of a port and a path, such as "9090/metrics", on the loopback address of the machine.
func (s *connectSite) getLocally(t *testing.T, portAndPath string) string {
	t.Helper()
	response, err := clientBeside(s.leader, nil).Get("http://" + secure.PagerUser + ":" + s.alertmanagerPassword(t) + "@127.0.0.1:" + portAndPath)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", portAndPath, response.Status, err)
	}
	return string(body)
}

// alertmanagerPassword returns "" for an Alertmanager of the user.
func (s *connectSite) alertmanagerPassword(t *testing.T) string {
	t.Helper()
	return s.sh(t, "cat "+pager.ConnectPasswordFile+" 2>/dev/null || true")
}

// wantSilencesOnlyFromRoot runs the command of the guide as root, and as another user.
func (s *connectSite) wantSilencesOnlyFromRoot(t *testing.T) {
	t.Helper()
	const add = "quorate silence add --guest 105 --for 30d"
	s.mustType(t, add)
	if out := s.sh(t, "setpriv --reuid=nobody --regid=nogroup --clear-groups /usr/local/bin/"+add+" 2>&1 || true"); !strings.Contains(out, "run this as root") {
		t.Errorf("another user gets: %s", out)
	}
}

// tokens returns the IDs of the tokens that connect has created in the cluster.
func (s *connectSite) tokens(t *testing.T) []string {
	t.Helper()
	users := s.sh(t, "ssh -i /root/key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null pve1 pvesh get /access/users --full 1 --output-format json")
	return regexp.MustCompile(`"quorate-monitor-\w+"`).FindAllString(users, -1)
}

// wantNoChange runs a command of connect, which must find nothing to do.
func (s *connectSite) wantNoChange(t *testing.T, command string) {
	t.Helper()
	before := s.lastChanges(t)
	tokens := s.tokens(t)
	if len(tokens) != 1 {
		t.Errorf("the cluster has the tokens %q, want one", tokens)
	}

	again := s.mustType(t, command)
	if again.answers > 0 || !strings.Contains(again.text, "Nothing to change.") {
		t.Error("a further run has a plan, or a question")
	}
	if diff := cmp.Diff(before, s.lastChanges(t)) + cmp.Diff(tokens, s.tokens(t)); diff != "" {
		t.Errorf("a further run has changed:\n%s", diff)
	}
}

// wantNoSecretsInTheOpen searches the output of connect, the logs, the argument lists, and the files that all users can read.
func (s *connectSite) wantNoSecretsInTheOpen(t *testing.T, output string) {
	t.Helper()
	open := output + s.sh(t, `journalctl; ps -eww -o args
setpriv --reuid=nobody --regid=nogroup --clear-groups grep -rIhs '' `+configuredDirs+" /var/log || true")
	secrets := map[string]string{
		"the token":           firstGroup(t, s.sh(t, "cat /etc/quorate/pve/token"), `=(\S+)`),
		"the page's password": strings.TrimSpace(s.sh(t, "cat /etc/quorate/pve/password")),
		"the topic":           ntfyTopic,
		"root's password":     rootPassword,
	}
	if password := s.alertmanagerPassword(t); password != "" {
		secrets["Alertmanager's password"] = password
	}
	for name, secret := range secrets {
		if strings.Contains(open, secret) {
			t.Errorf("%s is in the output, a log, an argument list, or a file that all can read", name)
		}
	}

	if strings.Contains(s.sh(t, "grep -rIhs '' "+configuredDirs+" /root/.ssh || true"), rootPassword) {
		t.Error("root's password is stored")
	}
}

// hideCredentialsAsInLXC writes the setting that the images of linuxcontainers.org generate for all services.
func (s *connectSite) hideCredentialsAsInLXC(t *testing.T) {
	t.Helper()
	s.sh(t, `mkdir -p /run/systemd/system/service.d
printf '[Service]\nLoadCredential=\n' >/run/systemd/system/service.d/zzz-lxc-service.conf`)
}

// wantRestartsAfterACrash ends Prometheus and Alertmanager with the exit code of a panic.
func (s *connectSite) wantRestartsAfterACrash(t *testing.T) {
	t.Helper()
	for _, unit := range []string{"prometheus", "prometheus-alertmanager"} {
		s.sh(t, "systemctl kill --signal=QUIT "+unit)
		polling.Until(t, "the restart of "+unit, func() bool {
			state := s.sh(t, "systemctl show --property=NRestarts,ActiveState "+unit)
			return strings.Contains(state, "ActiveState=active") && !strings.Contains(state, "NRestarts=0")
		})
	}
}

func TestLabConnectOnANewDebian(t *testing.T) {
	testkit.ReleaseOnly(t)
	for _, release := range []string{debian12, debian13} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			s := newConnectSite(t, release)
			s.watchPorts(t)
			if release == debian13 {
				s.hideCredentialsAsInLXC(t)
			}

			output := s.followREADME(t).text
			s.wantNoSecretsInTheOpen(t, output)
			s.mustType(t, "quorate check")
			s.mustType(t, "quorate check --prometheus http://localhost:9090")
			s.wantSilencesOnlyFromRoot(t)
			s.wantCommandsWithoutFlags(t)
			s.wantNoChange(t, readmeCommands(t)[1])
			s.wantNoChange(t, "quorate connect")
			s.wantRestartsAfterACrash(t)
			s.afterConnect(t, output).runScenario(t)
			s.wantCommandsInAnOutage(t)
		})
	}
}
