package sites

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/secure"
)

// Path is where an exporter serves its Summary.
const Path = "/-/summary"

// A Summary is the headline of an exporter's page.
type Summary struct {
	At       time.Time        `json:"at"` // when the cluster was read
	Headline string           `json:"headline"`
	Severity cluster.Severity `json:"severity"`
}

const (
	readInterval = 5 * time.Second
	readTimeout  = 10 * time.Second
	maxWait      = 500 * time.Millisecond // a page is not delayed longer
	maxAnswerAge = 20 * time.Second       // covers one refresh of an open page
	maxDataAge   = time.Minute
)

// A Line is the state of another cluster, for the page.
type Line struct {
	Cluster, PageURL string
	Text             string
	Severity         cluster.Severity
	IsLoading        bool
}

// A Reader reads the other exporters of the machine. It is safe for concurrent use. A nil Reader has no lines.
type Reader struct {
	others []*exporter
}

type exporter struct {
	Site
	client *http.Client
	log    *slog.Logger
	last   history.Refresher[Summary]
}

// NewReader returns a Reader for some sites.
func NewReader(others []Site, log *slog.Logger) (*Reader, error) {
	r := &Reader{}
	for _, site := range others {
		trust, err := secure.ClientTLS([]byte(site.CA))
		if err != nil {
			return nil, errors.New("the CA of " + site.Cluster + " is damaged: run `quorate connect`")
		}
		client := &http.Client{Timeout: readTimeout, Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
		r.others = append(r.others, &exporter{Site: site, client: client, log: log})
	}
	return r, nil
}

// Read starts to read each other exporter. The returned function waits briefly for their answers.
func (r *Reader) Read(ctx context.Context) func() []Line {
	if r == nil {
		return func() []Line { return nil }
	}

	var waits []func()
	for _, e := range r.others {
		waits = append(waits, e.last.Refresh(ctx, readInterval, maxWait, e.read))
	}
	return func() (lines []Line) {
		for i, e := range r.others {
			waits[i]()
			lines = append(lines, e.line())
		}
		return lines
	}
}

func (e *exporter) line() Line {
	l := Line{Cluster: e.Cluster, PageURL: e.PageURL, Severity: cluster.Unknown}
	summary, err := e.last.Result(maxAnswerAge)
	switch {
	case errors.Is(err, history.ErrLoading):
		l.Text = "unknown, its exporter has not answered yet"
		l.IsLoading = true
	case err != nil:
		e.log.Debug("the state of another cluster is unknown", "cluster", e.Cluster, "err", err)
		l.Text = "unknown, its exporter does not answer"
	case time.Since(summary.At).Abs() > maxDataAge:
		l.Text = "unknown, its data is old"
	default:
		l.Text = summary.Headline
		l.Severity = summary.Severity
	}
	return l
}

func (e *exporter) read(ctx context.Context, _ time.Time) (s Summary, _ error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://127.0.0.1:"+strconv.Itoa(e.Port)+Path, nil)
	if err != nil {
		return s, err
	}
	request.SetBasicAuth(secure.PagerUser, e.Login)

	response, err := e.client.Do(request)
	if err != nil {
		return s, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return s, errors.New("it answers " + response.Status)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, 64<<10)).Decode(&s)
	return s, err
}
