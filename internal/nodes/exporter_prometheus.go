package nodes

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

const maxPrometheusURL = 1024

// plainURL matches a URL that needs no quotes or escapes in a systemd unit.
var plainURL = regexp.MustCompile(`^https?://[\w.:\[\]-]+(/[\w.~:/-]*)?$`)

// ParsePrometheusFlag checks the value of `quorate setup --prometheus`, and returns the URL for the command line of the exporters. For
// "none", it returns "". An error does not repeat the value, which may contain a password.
func ParsePrometheusFlag(value string) (string, error) {
	switch {
	case value == "none":
		return "", nil
	case len(value) > maxPrometheusURL:
		return "", fmt.Errorf("--prometheus: the URL is longer than %d bytes", maxPrometheusURL)
	case strings.Contains(value, "@"):
		return "", errors.New("--prometheus: the URL has a login, which all users of a node could read in the list of processes: " +
			"use an address at which the nodes need no login")
	}

	if u, err := url.Parse(value); err != nil || u.Hostname() == "" || !plainURL.MatchString(value) {
		return "", errors.New("--prometheus needs none, or a URL such as http://prometheus.example.org:9090, " +
			"without a query and without special characters")
	}
	return strings.TrimRight(value, "/"), nil
}
