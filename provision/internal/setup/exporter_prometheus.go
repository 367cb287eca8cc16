package setup

import (
	"cmp"
	"errors"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision/internal/op"
)

// prometheusFlag is the flag of `quorate serve` for the Prometheus that the status page reads.
const prometheusFlag = "--web.prometheus-url"

// prometheusSetting matches prometheusFlag and its value in a line that is not commented out.
var prometheusSetting = regexp.MustCompile(`(?m)^[^#\n]*` + regexp.QuoteMeta(prometheusFlag) + `[= ]([^"\s]*)`)

// prometheusURL returns the URL of the user's Prometheus that the exporters have after this run, or "". Without --prometheus, that is the
// URL which an earlier run has given to any exporter, so a new node gets it too.
func prometheusURL(o *op.Op) (url string, err error) {
	if o.Prometheus != "" {
		url, err = nodes.ParsePrometheusFlag(o.Prometheus)
	} else {
		url, err = installedPrometheusURL(o)
	}
	if err != nil || url == "" {
		return "", err
	}

	setByHand, err := nodesWith(o, packaging.FlagsFile, prometheusSetting.MatchString)
	if err != nil {
		return "", err
	}
	if len(setByHand) > 0 {
		return "", errors.New("the exporter would get " + prometheusFlag + " twice, and would not start: remove it from " +
			packaging.FlagsFile + " on " + strings.Join(setByHand, ", ") + ", or run `quorate setup --prometheus none`")
	}
	return url, nil
}

// installedPrometheusURL returns the first URL in the systemd drop-ins of the exporters, or "".
func installedPrometheusURL(o *op.Op) (string, error) {
	urls, err := op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
		text, err := o.ReadFile(node, dropInPath)
		if found := prometheusSetting.FindStringSubmatch(text); found != nil {
			return found[1:], err
		}
		return nil, err
	})
	return cmp.Or(urls...), err
}
