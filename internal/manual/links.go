package manual

import (
	"errors"
	"net/url"
	"regexp"
	"strings"
)

// SourceURL is the start of the links in the source of rules and dashboards.
const SourceURL = "https://github.com/quorate/quorate/blob/main/docs/"

// sourceLink matches a link without its anchor. The name of a runbook can be a variable of Grafana.
var sourceLink = regexp.MustCompile(regexp.QuoteMeta(SourceURL) + `[\w/${}.-]*`)

// Link returns the address of the runbook of an alert, or of the index if alert is "". base is the address of an exporter, such as
// http://192.0.2.1:9921. If it is "", the result is a path.
func Link(base, alert string) string { return base + "/runbooks/" + alert }

// IsPath reports whether a path of an exporter belongs to the runbooks or the manual.
func IsPath(path string) bool {
	return strings.HasPrefix(path, "/runbooks/") || strings.HasPrefix(path, "/docs/")
}

// Rebase makes the links to SourceURL in a text point to the exporter at base. base is inserted without escapes, so it can be a template.
func Rebase(text, base string) string {
	return sourceLink.ReplaceAllStringFunc(text, func(link string) string {
		file := publishedPath(strings.TrimPrefix(link, SourceURL))
		return base + "/" + strings.TrimSuffix(file, ".md")
	})
}

// publishedPath converts a path below docs/ in the source to the path that users see: runbooks/NodeDown.md stays, and 03-alerts.md
// becomes docs/03-alerts.md.
func publishedPath(source string) string {
	if strings.HasPrefix(source, "runbooks/") {
		return source
	}
	return "docs/" + source
}

// plainURL matches a URL without a login, a query, an anchor, or a character that YAML, JSON or a template would have to escape.
var plainURL = regexp.MustCompile(`^https?://[\w.:\[\]/~%-]+$`)

// ParseBase checks the address of an exporter that a user has given, with or without /runbooks, and returns the base.
func ParseBase(address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || !plainURL.MatchString(address) {
		return "", errors.New("invalid address for runbooks: give that of an exporter, without a login, such as http://192.0.2.1:9921")
	}
	path := strings.TrimRight(u.EscapedPath(), "/")
	return u.Scheme + "://" + u.Host + strings.TrimSuffix(path, "/runbooks"), nil
}
