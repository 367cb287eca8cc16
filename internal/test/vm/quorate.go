package vm

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/promtext"
)

var (
	markup = regexp.MustCompile(`(?s)<style.*?</style>|<script.*?</script>|<[^>]*>`)
	// samplePart matches the name, a label, or the value in a line of metrics.
	samplePart = regexp.MustCompile(`^\w+|\w+="(\\.|[^"\\])*"| \S+$`)
)

// RestartExporter makes the exporter read all its sources now.
func (m *Machine) RestartExporter(t testing.TB) {
	t.Helper()
	m.Run(t, "systemctl restart quorate")
	m.waitForExporter(t)
}

func (m *Machine) waitForExporter(t testing.TB) {
	t.Helper()
	m.get(t, "/-/ready")
}

// get waits for an answer of the exporter. It starts no program in the machine, so it works without the root disk.
func (m *Machine) get(t testing.TB, path string) string {
	t.Helper()
	client := http.Client{Timeout: requestTimeout, Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true}}

	var body []byte
	Eventually(t, func() error {
		response, err := client.Get("http://" + m.exporterAddress + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()

		body, err = io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("GET %s: %s: %s", path, response.Status, body)
		}
		return err
	})
	return string(body)
}

func (m *Machine) scrape(t testing.TB, collectors ...string) string {
	t.Helper()
	return m.get(t, "/metrics?"+url.Values{"collect[]": collectors}.Encode())
}

// Metrics scrapes the named collectors, or all.
func (m *Machine) Metrics(t testing.TB, collectors ...string) collector.MetricSet {
	t.Helper()
	families, err := promtext.Parse(m.scrape(t, collectors...))
	check(t, err)
	return collector.MetricSet(families)
}

// WaitMetrics waits for one scrape with all samples, such as `quorate_disk_state{state="ok"} 1`. A sample may leave out labels and the
// value. collectors are names with spaces between them, or "" for all.
func (m *Machine) WaitMetrics(t testing.TB, collectors string, samples ...string) {
	t.Helper()
	Eventually(t, func() error {
		scrape := m.scrape(t, strings.Fields(collectors)...)
		for _, sample := range samples {
			if err := findSample(scrape, sample); err != nil {
				return err
			}
		}
		return nil
	})
}

func findSample(scrape, sample string) error {
	want := samplePart.FindAllString(sample, -1)
	var others []string
	for line := range strings.SplitSeq(scrape, "\n") {
		if !strings.HasPrefix(line, want[0]) {
			continue
		}
		have := samplePart.FindAllString(line, -1)
		isMissing := func(part string) bool { return !slices.Contains(have, part) }
		if !slices.ContainsFunc(want, isMissing) {
			return nil
		}
		others = append(others, line)
	}
	return fmt.Errorf("the exporter has no %s, but:\n%s", sample, strings.Join(others, "\n"))
}

// Page returns the text of the status page, with one space between its words.
func (m *Machine) Page(t testing.TB) string {
	t.Helper()
	text := html.UnescapeString(markup.ReplaceAllString(m.get(t, "/"), " "))
	return strings.Join(strings.Fields(text), " ")
}

// WaitPage waits until the status page has all texts.
func (m *Machine) WaitPage(t testing.TB, texts ...string) {
	t.Helper()
	Eventually(t, func() error {
		page := m.Page(t)
		for _, text := range texts {
			if !strings.Contains(page, text) {
				return fmt.Errorf("the page does not have %q:\n%s", text, page)
			}
		}
		return nil
	})
}

// A Status is the verdict of `quorate status`.
type Status struct {
	Code     int               `json:"-"` // the exit status
	Problems []cluster.Problem `json:"details"`
	Risks    []cluster.Problem `json:"risks"`
}

// Status runs `quorate status`, which takes much longer than a scrape.
func (m *Machine) Status(t testing.TB) Status {
	t.Helper()
	result, err := m.Try(t.Context(), "quorate status --output json", "")
	check(t, err)

	status := Status{Code: result.Code}
	if err := json.Unmarshal([]byte(result.Stdout), &status); err != nil {
		t.Fatalf("quorate status: %v\n%s%s", err, result.Stdout, result.Stderr)
	}
	return status
}

// WaitProblem waits until `quorate status` has a problem with this code whose text contains text. A risk does not count.
func (m *Machine) WaitProblem(t testing.TB, code cluster.Code, text string) (found cluster.Problem) {
	t.Helper()
	Eventually(t, func() error {
		status := m.Status(t)
		for _, p := range status.Problems {
			if p.Code == code && strings.Contains(p.Text, text) {
				found = p
				return nil
			}
		}
		return fmt.Errorf("the status has no problem %s with %q: %+v", code, text, status)
	})
	return found
}

// WaitHealthy waits until `quorate status` has no problem, and exits with 0.
func (m *Machine) WaitHealthy(t testing.TB) {
	t.Helper()
	Eventually(t, func() error {
		if status := m.Status(t); status.Code != 0 || len(status.Problems) > 0 {
			return fmt.Errorf("the status is not healthy: %+v", status)
		}
		return nil
	})
}
