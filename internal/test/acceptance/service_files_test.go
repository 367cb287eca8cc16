package acceptance

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const examplesDir = "../../../examples"

func readExample(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(examplesDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// withURLs replaces the URLs of three nodes by those of the simulator. format has %d for the number of a node.
func (s *tokenSite) withURLs(text, format string) string {
	for node := 1; node <= 3; node++ {
		text = strings.ReplaceAll(text, fmt.Sprintf(format, node), "https://"+s.Node(node).Addr())
	}
	return text
}

// absolutePath matches the start of an absolute path in an argument or in a shell script.
var absolutePath = regexp.MustCompile(`(^|[ =>])/`)

// belowRoot moves the absolute paths of an argument below a directory.
func belowRoot(root, argument string) string {
	return absolutePath.ReplaceAllStringFunc(argument, func(start string) string { return strings.TrimSuffix(start, "/") + root + "/" })
}

func makeDir(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(path, 0o755); err != nil {
		t.Fatal(err)
	}
}

// writeBelow writes a file, and creates its directory.
func writeBelow(t *testing.T, path, text string) {
	t.Helper()
	makeDir(t, filepath.Dir(path))
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// startInDir runs a command until the end of the test, and logs its output if the test fails. env is added to its environment.
func startInDir(t *testing.T, dir string, argv []string, env ...string) {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	cmd.Stderr = &log
	cmd.WaitDelay = patience // as root, the exporter has a second process, which ends after the first
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test kills it
		if t.Failed() {
			t.Logf("%q:\n%s", argv, &log)
		}
	})
}

func wantStatusOK(url string) error {
	response, err := (&http.Client{Timeout: patience}).Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Request.URL.Path, response.Status)
	}
	return nil
}

// awaitClusterAndState waits until the exporter at an address reads a cluster with six guests, and keeps its state in a directory.
func awaitClusterAndState(t *testing.T, address, stateDir string) {
	t.Helper()
	x := &exporter{node: 1, url: "http://" + address}
	x.waitReady(t)
	x.awaitScrape(t, "/metrics", seriesSums{"quorate_remote_up{": 1, "pve_cluster_quorum{": 1, "pve_guest_info{": 6})

	if files, err := os.ReadDir(stateDir); err != nil || len(files) == 0 {
		t.Errorf("the exporter keeps no state in %s: %v", stateDir, err)
	}
}
