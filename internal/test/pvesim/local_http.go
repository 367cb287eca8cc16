package pvesim

import (
	"context"
	"errors"
	"io"
	"net/http"
)

// ServeLocal sets what curl gets on node i from the pager, and about VMs from the exporter. get must not call the Cluster.
func (c *Cluster) ServeLocal(i int, get func(url string) (body string, err error)) {
	c.update(func() { c.node(i).localHTTP = get })
}

func (s *shell) getLocal(url string) string {
	const cannotConnect = 7
	if s.localHTTP == nil {
		return s.end("", cannotConnect, "curl: (7) Failed to connect\n")
	}
	body, err := s.localHTTP(url)
	if err != nil {
		return s.end("", cannotConnect, "curl: (7) "+err.Error()+"\n")
	}
	return body
}

// Curl returns what `curl --fail` prints for a URL. The error has no URL.
func Curl(ctx context.Context, client *http.Client, url string) (body string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	answer, err := client.Do(request)
	if err != nil {
		return "", errors.Unwrap(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return "", errors.New("status " + answer.Status)
	}
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}
