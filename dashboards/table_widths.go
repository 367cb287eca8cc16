package dashboards

import (
	"maps"
	"math"
	"slices"
	"strings"
)

// Grafana cuts a text at the edge of its cell, and only its newer versions can wrap it. So each column is as wide as its longest text.

const (
	cellPadding = 13 // pixels left and right of the text, and the border
	titleMargin = 6  // pixels for the margin of a title, and for its bolder font
	sortArrow   = 18 // pixels beside the title of a column by which the table is sorted
	barPixels   = 58 // the least width of a bar with its value
)

// textPixels estimates the width of a text in Grafana's font, Inter of 14 pixels.
func textPixels(text string) int {
	var sum float64
	for _, r := range text {
		switch {
		case strings.ContainsRune("ijlI .,:;'", r):
			sum += 4
		case strings.ContainsRune("frt()/-", r):
			sum += 5.7
		case strings.ContainsRune("cksvxyz", r):
			sum += 7.8
		case strings.ContainsRune("mwMW%", r):
			sum += 12.7
		case 'A' <= r && r <= 'Z':
			sum += 10
		case 'a' <= r && r <= 'z':
			sum += 8.4
		default:
			sum += 9.2
		}
	}
	return int(math.Ceil(sum))
}

// columnPixels returns the width that a column of the table needs for its title and for each of the texts.
func (p Panel) columnPixels(title string, texts []string) int {
	widest := textPixels(title) + titleMargin
	if p.isSortedBy(title) {
		widest += sortArrow
	}
	for _, text := range texts {
		widest = max(widest, textPixels(text))
	}
	return widest + cellPadding
}

// keyWidth returns the width of a key's column. Unless all its values are known, that is its least width.
func (p Panel) keyWidth(k Key) property {
	pixels := p.columnPixels(k.Title, k.longTexts())
	if k.isClosed() {
		return width(pixels)
	}
	return minWidth(pixels)
}

// columnWidth returns the width of a column of values. Grafana divides the free space equally among the columns that have only a least
// width. These are bars, names and sentences. In a table with only names, all values share it, so that a name does not take half of the table.
func (p Panel) columnWidth(c Column) property {
	pixels := p.columnPixels(c.Title, c.longTexts())
	if c.Bar {
		return minWidth(max(pixels, barPixels))
	}

	hasBar := slices.ContainsFunc(p.Columns, func(c Column) bool { return c.Bar })
	if hasBar || slices.ContainsFunc(p.Keys, Key.isSentence) {
		return width(pixels)
	}
	return minWidth(pixels)
}

// isClosed reports whether all values of the key are known and short.
func (k Key) isClosed() bool { return k.guest || k.words != nil || k.values != nil }

func (k Key) isSentence() bool { return !k.isClosed() && (k.Texts != nil || k.example != "") }

// longTexts returns the texts that must fit into the key's column.
func (k Key) longTexts() []string {
	switch {
	case k.guest:
		return []string{"vm:1000"}
	case k.words != nil:
		return wordTexts(k.words)
	case k.values != nil:
		return k.values
	case k.Texts != nil:
		return slices.Collect(maps.Values(k.Texts()))
	case k.example != "":
		return []string{k.example}
	}
	return []string{exampleName(k.Label)}
}

// exampleName returns a value of a label that users or vendors choose. It fits in a window of 1200 pixels; a longer one needs a wider window.
func exampleName(label string) string {
	switch label {
	case "cluster":
		return "prod-2"
	case "node", "hostname", "source", "target":
		return "node20"
	case "ceph_daemon":
		return "osd.100"
	case "device":
		return "nvme10n1"
	case "storage":
		return "Ceph, all OSDs"
	}
	return "fileserver1"
}

// longTexts returns the words of the column, and the longest number that Grafana prints in its unit.
func (c Column) longTexts() []string {
	number := "1000"
	switch unit, suffix, _ := strings.Cut(c.Unit, ":"); unit {
	case "s":
		number = "1.23 weeks"
		if c.whole {
			number = "12 hours"
		}
	case "bytes":
		number = "1000 MiB"
	case "Bps", "bps", "ms", "short":
		number = "12.3 MB/s"
	case "percentunit", "celsius":
		number = "12.3%"
		if c.whole {
			number = "100%"
		}
	case "dateTimeFromNow":
		number = "a few seconds ago"
	case "time": // each letter of the format stands for a digit
		number = strings.NewReplacer("M", "0", "D", "0", "H", "0", "m", "0", "s", "0").Replace(suffix)
	case "suffix":
		number = "100" + suffix
	}
	return append(wordTexts(c.Words), number)
}

func wordTexts(words []Word) []string {
	var all []string
	for _, w := range words {
		all = append(all, w.Text)
	}
	return all
}

// width sets the width of a column. Grafana's default of 150 pixels would push the last columns out of sight.
func width(pixels int) property { return property{Id: "custom.width", Value: pixels} }

func minWidth(pixels int) property { return property{Id: "custom.minWidth", Value: pixels} }
