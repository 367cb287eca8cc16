package rbdwriter

import (
	"os/exec"
	"strings"
	"testing"
)

// shortWaits replaces the call of main. Each wait follows an answer, and its time is over just after its begin.
const shortWaits = `
signal.alarm(120)
now = lambda: 0
writer = Writer("", "", {})
for _ in range(20000):
    writer.answers.put((int,))
    assert writer.take_answer(0)
    assert not writer.take_answer(1e-9)
`

// On a busy node, the time of a wait can end at any point of it. No answer may follow that would end the wait.
func TestAWaitForAnAnswerEndsWithItsTime(t *testing.T) {
	python, err := exec.LookPath("/usr/bin/python3") // the version of a node
	if err != nil {
		t.Skip("needs the Debian package python3")
	}
	cmd := exec.CommandContext(t.Context(), python, "-")
	cmd.Stdin = strings.NewReader(strings.Replace(script, "main(*sys.argv[1:])", shortWaits, 1))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
