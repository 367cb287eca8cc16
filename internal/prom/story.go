package prom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// StoryPath is where an exporter serves a verdict.Story, the list of problems for a message, as JSON. The query parameters are the labels
// of the alert that the message is about.
const StoryPath = "/story"

// maxStory limits the size of a story, in bytes.
const maxStory = 1 << 20

// storyFormat is the version of a storyAnswer. Increase it only if an older relay would misread the JSON.
const storyFormat = 1

// A storyAnswer is the JSON at StoryPath.
type storyAnswer struct {
	Format int `json:"format"` // 0.9.0 sends format 1 without this key
	verdict.Story
}

// WriteStory writes the answer that ReadStory reads.
func WriteStory(w io.Writer, story verdict.Story) error {
	return json.NewEncoder(w).Encode(storyAnswer{storyFormat, story})
}

// ReadStory asks the exporter at a base URL for the problems to list in a message about the alert with these labels. Without labels, it
// asks for the problems that remain after the end of a critical alert.
func ReadStory(ctx context.Context, c *http.Client, exporter string, labels map[string]string) (verdict.Story, error) {
	parameters := url.Values{}
	for name, value := range labels {
		parameters.Set(name, value)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, exporter+StoryPath+"?"+parameters.Encode(), nil)
	if err != nil {
		return verdict.Story{}, err
	}

	answer, err := c.Do(request)
	if err != nil {
		return verdict.Story{}, fmt.Errorf("the exporter does not answer: %w", withoutURL(err))
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode != http.StatusOK {
		return verdict.Story{}, fmt.Errorf("the exporter answers %s", answer.Status)
	}

	var decoded storyAnswer
	err = json.NewDecoder(io.LimitReader(answer.Body, maxStory)).Decode(&decoded)
	if decoded.Format > storyFormat {
		return verdict.Story{}, errors.New("the exporter is from a newer version of Quorate: finish the upgrade with `quorate setup`")
	}
	if err != nil {
		return verdict.Story{}, fmt.Errorf("the answer of the exporter: %w", err)
	}
	return decoded.Story, nil
}

// AlertOfStory returns the alert whose labels are the query parameters of a request for StoryPath.
func AlertOfStory(parameters url.Values) cluster.Alert {
	labels := model.Metric{}
	for name := range parameters {
		labels[model.LabelName(name)] = model.LabelValue(parameters.Get(name))
	}
	return newAlert(labels)
}
