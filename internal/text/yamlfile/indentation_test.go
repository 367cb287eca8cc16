package yamlfile

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const indentedFile = `# What is normal here.
#
alerts:
  StorageNearFull:
    threshold: 95 # for all
    except:
      storages: [a,
        b]

  ContainerDiskNearFull:
    overrides:
      - {guests: [205], threshold: 92}
      - guests: [206]
        threshold: 91
    for: 5m
spareNodes: [pve5]`

func TestAWrongIndentationIsReportedWithItsOwnLine(t *testing.T) {
	for _, tt := range []struct {
		name, line string
		number     int
	}{
		{"an alert with one space", " ContainerDiskNearFull:", 10},
		{"an alert with three spaces", "   ContainerDiskNearFull:", 10},
		{"a dash too far left", "     - guests: [206]", 13},
		{"a dash too far right", "       - guests: [206]", 13},
		{"a key beside the dash", "      threshold: 91", 14},
		{"a key too far right", "         threshold: 91", 14},
		{"an alert below the last key", "  GuestDown:", 17},
	} {
		t.Run(tt.name, func(t *testing.T) {
			lines := strings.Split(indentedFile+"\n", "\n")
			lines[tt.number-1] = tt.line

			_, err := Documents([]byte(strings.Join(lines, "\n")))
			if err == nil || err.Line != tt.number || !strings.Contains(err.Text, "indentation") {
				t.Errorf("got %+v, want the indentation of line %d", err, tt.number)
			}
		})
	}
}

// A moved line can also begin a level of its own. The parser then fails at the next entry that does not fit it.
func TestAMovedLineIsNeverBlamedOnAnEarlierOne(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	valid := strings.Split(indentedFile, "\n")
	for range 300 {
		lines := slices.Clone(valid)
		i := random.IntN(len(lines))
		lines[i] = strings.Repeat(" ", random.IntN(11)) + strings.TrimLeft(lines[i], " ")

		_, err := Documents([]byte(strings.Join(lines, "\n")))
		if err != nil && (err.Line <= i || err.Text != wrongIndentation) {
			t.Errorf("line %d is %q, and the error is %+v", i+1, lines[i], err)
		}
	}
}

func TestOtherMistakesAreNotCalledIndentation(t *testing.T) {
	for _, text := range []string{"a:\n  b:\n    c: 1\nd: 1\ne f\n", "a:\n  b: [1, 2\nc: 3\n", "a:\n  b: c: d\n", "a: 'b\nc: 1\n"} {
		if _, err := Documents([]byte(text)); err == nil || err.Text == wrongIndentation {
			t.Errorf("%q: got %+v", text, err)
		}
	}
}
