package nodes

import (
	"math/rand"
	"strings"
	"testing"
	"testing/quick"
)

func TestPrometheusFlagAcceptsOnlyAPlainURL(t *testing.T) {
	for value, want := range map[string]string{"none": "", "http://[::1]:9090/": "http://[::1]:9090", "https://localhost/a/b": "https://localhost/a/b"} {
		if got, err := ParsePrometheusFlag(value); got != want || err != nil {
			t.Errorf("%s: %q, %v; want %q", value, got, err, want)
		}
	}

	for _, value := range []string{
		"", "localhost:9090", "http://:9090", "http://me:hunter2@localhost", "http://me:hunter2", "http://localhost/?key=hunter2",
		"http://localhost/" + strings.Repeat("a", maxPrometheusURL),
	} {
		if _, err := ParsePrometheusFlag(value); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.40s: error %v", value, err)
		}
	}
}

func TestPrometheusFlagNeverNeedsEscapesInAUnit(t *testing.T) {
	isPlain := func(end [2]byte) bool {
		url, _ := ParsePrometheusFlag("http://localhost/" + string(end[:]))
		return !strings.ContainsAny(url, " \t\r\n\"'\\%$#")
	}
	if err := quick.Check(isPlain, &quick.Config{MaxCount: 5000, Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}
