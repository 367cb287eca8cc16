package packaging

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// Both processes of the exporter keep what the start of the program loads and allocates.
func TestTheStartOfTheProgramTakesLittleMemory(t *testing.T) {
	need(t, "ldd")
	program := programs.Path(t, "quorate")
	if strings.Contains(command(t, "ldd", program), "librados") {
		t.Error("the program is linked with librados")
	}
	trace := command(t, "env", "GODEBUG=inittrace=1", program, "--version")
	packages := regexp.MustCompile(`(?m)^init (github.com/quorate/\S+) .* (\d+) bytes`).FindAllStringSubmatch(trace, -1)
	if packages == nil {
		t.Fatalf("no initializer in:\n%s", trace)
	}
	for _, p := range packages {
		if size, _ := strconv.Atoi(p[2]); size > 150_000 {
			t.Errorf("%s allocates %d bytes at the start: use lazyregexp or sync.OnceValue", p[1], size)
		}
	}
}
