package completion

import (
	"os/exec"
	"testing"
)

func TestBashPassesTheWordsAsTheyWereTyped(t *testing.T) {
	// The function quorate returns its arguments as the only candidate.
	const script = `source ./quorate.bash
quorate() { printf '<%s>' "${@:2}"; echo; }
COMP_LINE=$1 COMP_POINT=${#1} COMP_WORDS=("${@:2}") COMP_CWORD=$(($# - 2))
_quorate quorate
echo "${COMPREPLY[@]}"`
	for want, lineAndWords := range map[string][]string{
		"<status><>":               {"quorate  status ", "quorate", "status", ""},
		"<status><--output=>":      {"quorate status --output=", "quorate", "status", "--output", "="},
		"<status><--output=j>":     {"quorate status --output=j", "quorate", "status", "--output", "=", "j"},
		"<migrate><vm:100><*><-->": {"quorate migrate vm:100 * --", "quorate", "migrate", "vm", ":", "100", "*", "--"},
	} {
		got, err := exec.Command("bash", append([]string{"-c", script, "bash"}, lineAndWords...)...).CombinedOutput()
		if err != nil || string(got) != want+"\n" {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}
