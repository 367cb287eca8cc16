package stack

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strings"

	"github.com/kylelemons/godebug/diff"

	"github.com/quorate/quorate/provision/engine"
)

var topLevelKey = regexp.MustCompile(`^[a-z_]+:`)

// differences returns the changed lines of a file, for a plan. Each part begins with its place in the old file.
func differences(old, text []byte) (lines []engine.Impact) {
	var shown strings.Builder
	number, key, isInPart := 1, "", false
	for _, chunk := range diff.DiffChunks(strings.Split(string(old), "\n"), strings.Split(string(text), "\n")) {
		if !isInPart && len(chunk.Deleted)+len(chunk.Added) > 0 {
			fmt.Fprintf(&shown, "@@ line %d @@ %s\n", number, key)
		}
		for _, line := range chunk.Deleted {
			shown.WriteString("-" + line + "\n")
		}
		for _, line := range chunk.Added {
			shown.WriteString("+" + line + "\n")
		}

		for _, line := range chunk.Equal {
			key = cmp.Or(topLevelKey.FindString(line), key)
		}
		number += len(chunk.Deleted) + len(chunk.Equal)
		isInPart = len(chunk.Equal) == 0
	}

	for line := range strings.Lines(withoutSecrets(shown.String())) {
		lines = append(lines, engine.Impact{Text: strings.TrimRight(line, " \r\n")})
	}
	return lines
}

var (
	// secretKey matches a key whose value can be a secret.
	secretKey = regexp.MustCompile(`\w*(password|secret|credentials|token|url|key|username|_headers?)["']?:\s`)
	// margin matches the indentation of a line, also in a difference, and in a job that is commented out.
	margin = regexp.MustCompile(`^[-+]?(# replaced by quorate:)? *`)
)

// withoutSecrets hides all from the first secret value of a line to its end, and the lines in which that value continues.
func withoutSecrets(text string) string {
	var shown strings.Builder
	keyColumn := math.MaxInt
	for line := range strings.Lines(text) {
		if isContinued := len(margin.FindString(line)) > keyColumn; isContinued {
			continue
		}

		keyColumn = math.MaxInt
		if key := secretKey.FindStringIndex(line); key != nil {
			keyColumn = key[0]
			line = line[:key[1]-1] + " ***\n"
		}
		shown.WriteString(line)
	}
	return shown.String()
}
