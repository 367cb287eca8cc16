package acceptance

import (
	"bytes"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// The time that a simulated node needs for an answer.
const (
	requestLatency = 30 * time.Millisecond
	pveshLatency   = time.Second
)

// provisionCosts are the seconds that the commands of provisioning need. For import, that is CPU time.
type provisionCosts struct{ plan, verify, apply, planBySSH, importCPU float64 }

// provisioning measures plan, verify, apply and import. A quick run skips the last release, which can need half an hour.
func (b *bench) provisioning(t *testing.T) {
	measure := func(guests int, bySSH bool) pair[provisionCosts] {
		one := func(t *testing.T, r release) provisionCosts { return measureProvisioning(t, r, guests, bySSH) }
		if !b.quick {
			return inTurn(t, b.releases, one)
		}
		none := math.NaN()
		return pair[provisionCosts]{last: provisionCosts{none, none, none, none, none}, now: one(t, b.releases.now)}
	}
	const seconds = "%.1f s"

	small := measure(500, true)
	costRow{"provision plan, 500 guests", seconds, small.last.plan, small.now.plan}.printAtMost(5)
	costRow{"provision verify, 500 guests", seconds, small.last.verify, small.now.verify}.printAtMost(6)
	costRow{"provision apply of one new VM, 500 guests", seconds, small.last.apply, small.now.apply}.printAtMost(13)
	costRow{"provision plan --transport ssh, 500 guests", seconds, small.last.planBySSH, small.now.planBySSH}.printAtMost(40)
	costRow{"CPU time of provision import, 500 guests", seconds, small.last.importCPU, small.now.importCPU}.print()

	large := measure(5000, false)
	costRow{"provision plan, 5,000 guests", seconds, large.last.plan, large.now.plan}.printAtMost(20)
	costRow{"provision verify, 5,000 guests", seconds, large.last.verify, large.now.verify}.printAtMost(20)
	costRow{"provision apply of one new VM, 5,000 guests", seconds, large.last.apply, large.now.apply}.printAtMost(60)
	costRow{"CPU time of provision import, 5,000 guests", seconds, large.last.importCPU, large.now.importCPU}.printAtMost(10 * small.now.importCPU)
}

// measureProvisioning imports a simulated cluster, and runs the other commands with that file.
func measureProvisioning(t *testing.T, r release, guests int, bySSH bool) (costs provisionCosts) {
	login, stop := startSlowCluster(t, guests)
	defer stop()

	home := t.TempDir()
	run := func(file string, args ...string) (stdout string, seconds, cpuSeconds float64) {
		path := filepath.Join(home, "cluster.yaml")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), r.program, slices.Concat([]string{"provision"}, args, []string{"-f", path})...)
		cmd.Env = []string{"HOME=" + home, "PVE_ROOT_PASSWORD=" + provisionproof.RootPassword}
		var out, errOut bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &errOut

		began := time.Now()
		if err := cmd.Run(); err != nil {
			t.Fatalf("%s: %v\n%s%s", cmd, err, &out, &errOut)
		}
		return out.String(), time.Since(began).Seconds(), (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	}

	var file, result string
	file, _, costs.importCPU = run(login, "import")
	if got, want := strings.Count(file, "vmid:"), guests*3/4; got != want {
		t.Fatalf("the imported file has %d VMs, want %d", got, want)
	}

	_, costs.plan, _ = run(file, "plan", "--detailed-exitcode")
	_, costs.verify, _ = run(file, "verify")
	if bySSH {
		_, costs.planBySSH, _ = run(file, "plan", "--detailed-exitcode", "--transport", "ssh")
	}

	withNewVM := strings.Replace(file, "\n  guests:\n", "\n  guests:\n    - {vmid: 99999, name: new, node: pve1}\n", 1)
	result, costs.apply, _ = run(withNewVM, "apply", "--yes")
	if !strings.Contains(result, "1 change made") {
		t.Fatalf("apply has not created one VM:\n%s", result)
	}
	return costs
}

// pingTime returns how long a real ping(8) runs if each packet is answered: it pauses between them. It is 0 for another command.
func pingTime(words []string) time.Duration {
	start := slices.Index(words, "ping")
	if start < 0 {
		return 0
	}
	words = words[start:]

	option := func(name string) float64 {
		i := slices.Index(words, name)
		if i < 0 {
			return 1 // the default of the interval
		}
		value, _ := strconv.ParseFloat(words[i+1], 64)
		return value
	}
	return time.Duration((option("-c") - 1) * option("-i") * float64(time.Second))
}

// startSlowCluster starts a simulated cluster that runs in real time, and delays each answer.
func startSlowCluster(t *testing.T, guests int) (login string, stop func()) {
	delay := func(c pvesim.ShellCommand, simulate func() pvesim.Reply) pvesim.Reply {
		if slices.Contains(c.Words, "pvesh") {
			time.Sleep(pveshLatency)
		} else {
			time.Sleep(requestLatency + pingTime(c.Words))
		}
		return simulate()
	}
	fake, login, err := provisionproof.RunningCluster(fullSize, guests, pvesim.Options{Start: time.Now(), Intercept: delay})
	if err != nil {
		t.Fatal(err)
	}
	fake.Inject(pvesim.Rule{Slow: requestLatency})

	done := make(chan struct{})
	var clock sync.WaitGroup
	clock.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(time.Second):
				fake.Advance(time.Second)
			}
		}
	})
	return login, func() {
		close(done)
		clock.Wait()
		fake.Close()
	}
}
