package acceptance

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/lab"
)

const composeFolder = "/root/quorate/examples/compose"

// A composeSite is a connectSite whose machine is that of .ci/docker-machine.
type composeSite struct {
	monitoring
	clone string // the path of /root/quorate outside of the machine
	token string
}

// The stand-ins lack Grafana, and the programs must trust the mock of ntfy.sh.
const composeOverride = `services:
  grafana: {profiles: [never]}
  prometheus: {pull_policy: never}
  alertmanager: {pull_policy: never, volumes: &trust ['/etc/ssl/certs/ntfy.pem:/etc/ssl/certs/ntfy.pem:ro']}
  exporter: {volumes: *trust}
`

// newComposeSite starts a machine whose clone is still empty.
func newComposeSite(t *testing.T) *composeSite {
	t.Helper()
	lab.Need(t, false)
	dir := t.TempDir()
	s := &composeSite{monitoring: monitoring{connectSite: &connectSite{}, dir: composeFolder}, clone: dir + "/clone"}
	makeDir(t, s.clone)

	s.leader = startDockerMachine(t, dir)
	s.plugIn(t)
	s.startCluster(t)
	s.startNtfy(t)
	s.token = (&tokenSite{Cluster: s.cluster}).pveum(t, manualBlock(t, "reference/token-service.md", "Create a token"))

	t.Cleanup(func() {
		if t.Failed() {
			script := "docker ps --all; docker ps --all --quiet | xargs -n1 docker logs --tail=30"
			out, err := exec.Command("nsenter", "--target", s.leader, "--all", "timeout", "60", "sh", "-c", script).CombinedOutput()
			t.Logf("the containers (%v):\n%s", err, out)
		}
	})
	return s
}

// startDockerMachine returns the first process of the machine.
func startDockerMachine(t *testing.T, dir string) (leader string) {
	t.Helper()
	scripts, err := filepath.Abs("../../../.ci")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("unshare", "--net", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child",
		scripts+"/docker-machine", outputOf(t, scripts+"/docker-roots"), dir)
	cmd.Stderr = t.Output()
	input, inputErr := cmd.StdinPipe() // the machine ends with it, also if the test is killed
	output, outputErr := cmd.StdoutPipe()
	if inputErr != nil || outputErr != nil {
		t.Fatal(inputErr, outputErr)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = input.Close()
		_ = cmd.Wait()
	})

	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		t.Fatal("Docker does not start: ", err)
	}
	child, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(child))
}

// pull replaces the files of the clone by those of a source, as git does. It keeps .env, and the folder that the containers mount.
func (s *composeSite) pull(t *testing.T, source string) {
	t.Helper()
	runIn(t, source, fmt.Sprintf(`clone=%q
find "$clone" ! -type d ! -name .env -delete
tar --create --exclude=./.git --exclude=./bin --exclude=./dist --exclude=.env --exclude=./examples/compose/alerts.yaml . |
	tar --extract --directory="$clone"
chmod -R a+rX "$clone"/*/ && find "$clone" -name .env -exec chmod 600 {} +
: >"$0"`, s.clone))
	s.do(t, nodes.WriteFile(composeFolder+"/compose.override.yaml", "0644", []byte(composeOverride)))
}

// editEnv replaces the matches of patterns in .env.
func (s *composeSite) editEnv(t *testing.T, edits map[string]string) {
	t.Helper()
	s.do(t, nodes.WriteFile(composeFolder+"/.env", "0600", []byte(editedEnv(t, s.run(t, "cat .env"), edits))))
}

// editedEnv replaces the matches of patterns, each of which must have one.
func editedEnv(t *testing.T, text string, edits map[string]string) string {
	t.Helper()
	for pattern, value := range edits {
		placeholder := regexp.MustCompile(pattern)
		if !placeholder.MatchString(text) {
			t.Fatalf(".env has no %s", pattern)
		}
		text = placeholder.ReplaceAllLiteralString(text, value)
	}
	return text
}

// requiredEdits returns the edits of env.example that each user makes, apart from the address.
func requiredEdits(token string, ca []byte) map[string]string {
	return map[string]string{
		`monitor@pve!quorate=SECRET`:         token,
		`(?s)-----BEGIN.*CERTIFICATE-----\n`: string(ca),
		`QUORATE_CLUSTER='pve'`:              "QUORATE_CLUSTER='home'",
		`GRAFANA_PASSWORD=''`:                "GRAFANA_PASSWORD='" + grafanaPassword + "'",
	}
}

// tryRun is run for a command that may fail.
func (s *composeSite) tryRun(t *testing.T, command string) (output string, hasPassed bool) {
	t.Helper()
	output = s.run(t, command+" || echo 'has failed'")
	t.Logf("\n# %s\n%s", command, output)
	return output, !strings.HasSuffix(output, "has failed\n")
}

// awaitCommand repeats a command until it passes and prints a text.
func (s *composeSite) awaitCommand(t *testing.T, command, text string) {
	t.Helper()
	pagePolling.Until(t, command+" to print "+text, func() bool {
		output, hasPassed := s.tryRun(t, command)
		return hasPassed && strings.Contains(output, text)
	})
}

// guideCommand returns the command of the guide that has a text, without its comment.
func guideCommand(t *testing.T, heading, text string) string {
	t.Helper()
	for line := range strings.Lines(strings.ReplaceAll(manualBlock(t, "guides/containers.md", heading), "\\\n", "")) {
		if command, _, _ := strings.Cut(line, "#"); strings.Contains(command, text) {
			return strings.TrimSpace(command)
		}
	}
	t.Fatalf("%q has no command with %q", heading, text)
	return ""
}

const composeHeading = "With Docker Compose"

// readLogins completes s.monitoring after `docker compose up`.
func (s *composeSite) readLogins(t *testing.T) {
	t.Helper()
	s.link = "https://" + monitorAddress + ":9921/"
	s.password = strings.TrimSpace(s.run(t, guideCommand(t, composeHeading, "password")))
	s.ca = s.run(t, "docker compose exec exporter cat /state/login/page-ca.pem")
	s.alertmanagerLogin = secure.PagerUser + ":" + s.run(t, "docker compose exec exporter cat "+pager.ConnectPasswordFile)
	s.alertsFile = composeFolder + "/alerts.yaml"
	s.stopPrometheus = "docker compose stop prometheus"
}
