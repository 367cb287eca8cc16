package prom

import "testing"

func TestASilenceIsAboutAClusterIfItCanMatchItsAlerts(t *testing.T) {
	isEqual := false
	for name, tt := range map[string]struct {
		matchers []matcher
		want     bool
	}{
		"its name":                {[]matcher{{Name: "cluster", Value: "hq"}, {Name: "team", Value: "web"}}, true},
		"another cluster":         {[]matcher{{Name: "cluster", Value: "lab"}, {Name: "node", Value: "pve1"}}, false},
		"a pattern with it":       {[]matcher{{Name: "cluster", Value: "hq|lab", IsRegex: true}}, true},
		"a pattern of a part":     {[]matcher{{Name: "cluster", Value: "h|lab", IsRegex: true}}, false},
		"all clusters but it":     {[]matcher{{Name: "cluster", Value: "hq", IsEqual: &isEqual}, {Name: "severity", Value: "warning"}}, false},
		"a node of each cluster":  {Selector{Node: "pve1"}.matchers()[0], true},
		"one of our alerts":       {[]matcher{{Name: "alertname", Value: "NodeDown"}}, true},
		"an alert of the user":    {[]matcher{{Name: "alertname", Value: "MySQLDown"}}, false},
		"other hosts of the user": {[]matcher{{Name: "job", Value: "mysql"}}, false},
	} {
		if got := mergeSilences([]apiSilence{{Matchers: tt.matchers}}, nil)[0].IsAbout("hq"); got != tt.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
