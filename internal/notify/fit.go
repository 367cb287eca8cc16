package notify

import (
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// omission stands for the lines that a shortened text lacks.
const omission = "…"

// fit shortens a text until its size is at most limit. It gives up first what matters least: names of guests, the ends of very long
// lines, and then the last lines, because a message begins with the worst. The first step and the links stay.
func fit(text string, limit int, size func(string) int) string {
	for names := human.MaxNames; names > 0 && size(text) > limit; names-- {
		text = withFewerGuests(text, names)
	}
	if size(text) <= limit {
		return text
	}

	d := draft{lines: strings.Split(text, "\n"), limit: limit, size: size}
	d.cutLongLines()
	d.dropLines(startsPart) // a heading and its first line still show that there are other problems
	d.dropLines(func([]string, int) bool { return false })
	return cutToSize(d.text(), limit, size)
}

// guestList matches two or more guests, and the number of those that the list does not name.
var guestList = regexp.MustCompile(`\b((?:vm|ct):\d+(?: \([\w.-]+\))?(?:, (?:vm|ct):\d+(?: \([\w.-]+\))?)+)(?: and (\d{1,9}) more)?`)

// withFewerGuests returns a text in which each list names at most some guests, and counts the rest.
func withFewerGuests(text string, most int) string {
	return guestList.ReplaceAllStringFunc(text, func(list string) string {
		parts := guestList.FindStringSubmatch(list)
		names := strings.Split(parts[1], ", ")
		if len(names) <= most {
			return list
		}

		unnamed, _ := strconv.Atoi(parts[2]) // 0 if the list is whole
		return strings.Join(names[:most], ", ") + " and " + strconv.Itoa(unnamed+len(names)-most) + " more"
	})
}

// cutToSize cuts the end of a text, so that its size is at most limit.
func cutToSize(text string, limit int, size func(string) int) string {
	if size(text) <= limit {
		return text
	}
	characters := sort.Search(limit, func(n int) bool { return size(plaintext.Cut(text, n+1)) > limit })
	return plaintext.Cut(text, max(characters, 1))
}

// A draft is a text that is being shortened.
type draft struct {
	lines []string
	limit int
	size  func(string) int
}

func (d *draft) text() string { return strings.Join(d.lines, "\n") }

func (d *draft) fits() bool { return d.size(d.text()) <= d.limit }

// cutLongLines cuts the longest lines, by 10 % in each round, but not to less than a third of the limit.
func (d *draft) cutLongLines() {
	for width := d.limit; width >= max(d.limit/3, 1) && !d.fits(); width = width * 9 / 10 {
		for i, line := range d.lines {
			d.lines[i] = cutToSize(line, width, d.size)
		}
	}
}

// dropLines replaces as few of the last lines as possible with the mark of an omission. It keeps the advice, and each line for which
// keeps is true.
func (d *draft) dropLines(keeps func(lines []string, i int) bool) {
	if d.fits() {
		return
	}

	all := d.lines
	keepFirst := func(count int) {
		d.lines = nil
		for i, line := range all {
			setsOffAdvice := line == "" && i+1 < len(all) && isAdvice(all[i+1])
			if i < count || keeps(all, i) || isAdvice(line) || setsOffAdvice {
				d.lines = append(d.lines, line)
			} else {
				d.lines = append(d.lines, omission)
			}
		}
		d.lines = slices.CompactFunc(d.lines, func(a, b string) bool { return a == omission && b == omission })
	}

	keepFirst(sort.Search(len(all), func(count int) bool {
		keepFirst(count + 1)
		return !d.fits()
	}))
}

// startsPart returns whether a line begins the message, is a heading, or is directly above or below one.
func startsPart(lines []string, i int) bool {
	const opening = 3 // the title, the time and the description
	around := lines[max(i-1, 0):min(i+2, len(lines))]
	return i < opening || slices.ContainsFunc(around, func(line string) bool { return strings.HasSuffix(line, ":") })
}

// isAdvice returns whether a line is the first step or a link.
func isAdvice(line string) bool {
	label, _, _ := strings.Cut(line, ": ")
	return slices.Contains([]string{"First step", "Runbook", "Status page", "History"}, label)
}
