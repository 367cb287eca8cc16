package chaos

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// needRuleEngines skips the test if a program is missing, as lab.Need does.
func needRuleEngines(t *testing.T) {
	t.Helper()
	for _, program := range []string{"prometheus", "victoria-metrics", "vmalert"} {
		_, err := exec.LookPath(program)
		switch {
		case err == nil:
		case os.Getenv("QUORATE_LAB") == "required":
			t.Fatalf("QUORATE_LAB=required: %v", err)
		default:
			t.Skipf("%v: run .ci/deps lab release", err)
		}
	}
}

// runRuleEngines plays a replay to both engines, and returns their alerts. All daemons have ended by then.
func runRuleEngines(t *testing.T, replay *exporterReplay) (fromPrometheus, fromVmalert firingLog) {
	t.Helper()
	replay.realStart = time.Now().Truncate(time.Second)
	exporters := httptest.NewServer(replay.handler())
	defer exporters.Close()
	fromPrometheus = firingLog{}
	prometheusReceiver := httptest.NewServer(&firingReceiver{start: replay.realStart, log: fromPrometheus})
	defer prometheusReceiver.Close()
	fromVmalert = firingLog{}
	vmalertReceiver := httptest.NewServer(&firingReceiver{start: replay.realStart, log: fromVmalert})
	defer vmalertReceiver.Close()

	dir := t.TempDir()
	writeEngineFiles(t, dir, replay.scrapeConfig(exporters.Listener.Addr().String()), prometheusReceiver.Listener.Addr().String())
	store := testkit.Address(t)
	// vmalert takes the phase of a rule group from the path of its file. With a relative path, each run has the same phases.
	commands := [][]string{
		{"prometheus", "--web.listen-address=" + testkit.Address(t), "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus"},
		{"victoria-metrics", "-httpListenAddr=" + store, "-promscrape.config=scrape.yml", "-storageDataPath=victoria-metrics", "-search.latencyOffset=1s"},
		{
			"vmalert", "-httpListenAddr=" + testkit.Address(t), "-rule=rules/*.yaml", "-evaluationInterval=15s",
			"-datasource.url=http://" + store, "-remoteWrite.url=http://" + store, "-notifier.url=" + vmalertReceiver.URL,
			"-remoteWrite.flushInterval=1s", "-datasource.queryTimeAlignment=false",
		},
	}

	ctx, cancel := context.WithDeadline(t.Context(), replay.realStart.Add(replayLength))
	defer cancel()
	var daemons sync.WaitGroup
	for _, argv := range commands {
		daemons.Go(func() {
			if err := runUntilDone(ctx, dir, argv); err != nil {
				t.Error(err)
				cancel()
			}
		})
	}
	daemons.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return fromPrometheus, fromVmalert
}

func writeEngineFiles(t *testing.T, dir, scrapeConfig, receiver string) {
	t.Helper()
	if err := os.CopyFS(filepath.Join(dir, "rules"), alerts.Rules()); err != nil {
		t.Fatal(err)
	}
	const ruleConfig = `global: {evaluation_interval: 15s}
rule_files: [rules/*.yaml]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
`
	for name, text := range map[string]string{"scrape.yml": scrapeConfig, "prometheus.yml": fmt.Sprintf(ruleConfig, receiver) + scrapeConfig} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// runUntilDone kills a daemon when ctx is done. It returns an error if the daemon ends before.
func runUntilDone(ctx context.Context, dir string, argv []string) error {
	// Pdeathsig follows the thread that starts the process.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("%s ended early (%v). The end of its log:\n%s", argv[0], err, out[max(0, len(out)-2000):])
}
