package statuspage

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
)

// An address selects one of the pages at /. It is in the query, so that each page works behind a proxy with a path, and so that an older
// exporter answers a link with its overview.
type address struct {
	guest, node, storage, pool string // a storage that is not shared also has a node

	availability string // a month, or recentDays

	during string    // a key of chartRanges, or "" for the default of the page
	around time.Time // the middle of the charts; zero if they end now

	form string // workForm, or the fingerprint of the alert to acknowledge; "" for none
}

// recentDays stands for the last 30 days in the address of the availability.
const recentDays = "30d"

// A chartRange is a length of the charts that the reader can choose.
type chartRange struct {
	key, title string
	length     time.Duration
}

func chartRanges() []chartRange {
	const day = 24 * time.Hour
	return []chartRange{{"1h", "Hour", time.Hour}, {"1d", "Day", day}, {"7d", "Week", 7 * day}, {"30d", "30 days", 30 * day}, {"90d", "90 days", 90 * day}}
}

const (
	// eventRange is the length of the charts around an event.
	eventRange = 6 * time.Hour
	// maxNameLength is above that of any name in Proxmox VE.
	maxNameLength = 255
)

// parseAddress ignores the parameters that it does not know, because a chat can add its own to a link.
func parseAddress(query url.Values, now time.Time) (address, error) {
	a := address{
		guest:        query.Get("guest"),
		node:         query.Get("node"),
		storage:      query.Get("storage"),
		pool:         query.Get("pool"),
		availability: query.Get("availability"),
		during:       query.Get("range"),
		form:         query.Get("silence"),
	}
	if max(len(a.guest), len(a.node), len(a.storage), len(a.pool), len(a.form)) > maxNameLength {
		return a, fmt.Errorf("a name in the address has more than %d characters", maxNameLength)
	}
	if a.during != "" && !slices.ContainsFunc(chartRanges(), func(r chartRange) bool { return r.key == a.during }) {
		return a, fmt.Errorf("range: %.40q is not a range of the charts: use 1h, 1d, 7d, 30d or 90d", a.during)
	}
	if _, err := a.month(now); err != nil {
		return a, fmt.Errorf("availability: %w", err)
	}

	if text := query.Get("at"); text != "" {
		unix, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return a, fmt.Errorf("at: %.40q is not a Unix time: write it as %d", text, now.Unix())
		}
		a.around = time.Unix(int64(unix), 0)
	}
	return a, nil
}

// month returns the start of the month of the availability, or zero for the last 30 days.
func (a address) month(now time.Time) (time.Time, error) {
	if a.availability == "" || a.availability == recentDays {
		return time.Time{}, nil
	}
	p, err := history.ParseMonth(a.availability, now)
	return p.From, err
}

func (a address) hasSubject() bool {
	return a.guest != "" || a.node != "" || a.storage != "" || a.pool != ""
}

// rangeKey returns the chosen range, or "" for the hours around an event.
func (a address) rangeKey() string {
	switch {
	case !a.around.IsZero():
		return ""
	case a.during != "":
		return a.during
	case a.storage != "" || a.pool != "":
		return "30d"
	case a.hasSubject():
		return "7d"
	}
	return "1d"
}

func (a address) chartRange() history.Range {
	for _, r := range chartRanges() {
		if r.key == a.rangeKey() {
			return history.Range{Length: r.length}
		}
	}
	return history.Range{Length: eventRange, Around: a.around}
}

// withRange returns the same page with another range.
func (a address) withRange(key string) address {
	a.during = key
	a.around = time.Time{}
	return a
}

// at returns the same page with the hours around a time.
func (a address) at(t time.Time) address {
	a.during = ""
	a.around = t
	return a
}

// withForm returns the same page with the form for a silence, or for "", without one.
func (a address) withForm(form string) address {
	a.form = form
	return a
}

// String returns the address as a relative URL.
func (a address) String() string {
	text := ""
	add := func(name, value string) {
		if value != "" {
			text += "&" + name + "=" + url.QueryEscape(value)
		}
	}

	add("guest", a.guest)
	add("storage", a.storage)
	add("pool", a.pool)
	add("node", a.node)
	add("availability", a.availability)
	add("range", a.during)
	add("silence", a.form)
	if !a.around.IsZero() {
		add("at", strconv.FormatInt(a.around.Unix(), 10))
	}

	if text == "" {
		return "?"
	}
	return "?" + text[1:]
}

// guestLink returns the link to the page of a guest. It has the kind, so that the page still finds the past of a guest that was removed.
func guestLink(id pve.GuestID) string { return "?guest=" + id.String() }

func nodeLink(name string) string { return address{node: name}.String() }

// nodeCell names a node, and links to its page.
func nodeCell(name string) cell {
	if name == "" {
		return cell{}
	}
	return cell{Text: name, Link: nodeLink(name)}
}
