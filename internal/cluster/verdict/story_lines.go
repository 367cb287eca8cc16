package verdict

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// The limits of a story. The status page and `quorate status` show all problems.
const (
	maxStoryLines = 16
	// A warning without guests is listed only while the story stays below this size. With title, first step and links, the message then
	// fits a phone. A warning that follows from no other problem gets more room, because it can be a part of the cause.
	maxBytesWithCauses  = 950
	maxBytesWithDetails = 600
)

// newStory returns the story that lists some problems in their order.
func newStory(all []cluster.Problem) Story {
	groups := grouped(all)
	chosen := chooseProblems(groups)
	story := Story{Lines: problemLines(chosen, human.FirstNames)}

	more := len(groups) - len(chosen)
	if more > 0 {
		story.Lines = append(story.Lines, "`quorate status` shows "+strconv.Itoa(more)+" more "+human.Plural(more, "problem", "problems"))
	}

	whole := problemLines(all, func(names []string) string { return strings.Join(names, ", ") })
	if !slices.Equal(whole, story.Lines) {
		story.Whole = whole
	}
	return story
}

// chooseProblems returns the problems that get a line: those that are critical or have guests, and the others as far as there is room.
func chooseProblems(all []cluster.Problem) (chosen []cluster.Problem) {
	isChosen := map[int]bool{}
	size := 0
	choose := func(maxBytes int, matches func(cluster.Problem) bool) {
		for i, p := range all {
			if isChosen[i] || len(isChosen) == maxStoryLines || !matches(p) {
				continue
			}
			if length := len(messageLine(p, human.FirstNames)); size+length <= maxBytes {
				isChosen[i] = true
				size += length
			}
		}
	}
	choose(math.MaxInt, func(p cluster.Problem) bool { return p.Severity == cluster.Critical || p.Guests != nil })
	choose(maxBytesWithCauses, func(p cluster.Problem) bool { return !p.IsEffect() })
	choose(maxBytesWithDetails, cluster.Problem.IsEffect)

	for i, p := range all {
		if isChosen[i] {
			chosen = append(chosen, p)
		}
	}
	return chosen
}

// problemLines returns a line for each problem. join makes the list of its guests.
func problemLines(all []cluster.Problem, join func(names []string) string) (lines []string) {
	causes := map[cluster.Cause]bool{} // the problems that have a line; only their effects are indented
	for _, p := range all {
		if p.IsEffect() && causes[p.Cause] {
			lines = append(lines, "- "+messageLine(p, join))
		} else {
			lines = append(lines, messageLine(p, join))
		}
		causes[p.AsCause()] = true
	}
	return lines
}

// messageLine is Sentence with the guests at the end. A phone that cuts the line then cuts names, and not what happens next.
func messageLine(p cluster.Problem, join func(names []string) string) string {
	text := p.Text
	if p.Next != "" {
		text += "; " + p.Next
	}
	if names := p.GuestNames(); names != nil {
		text += ": " + join(names)
	}
	return text
}
