package acceptance

import (
	"cmp"
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A tokenSite is a simulated cluster for which a user has followed the section "With only a token" of the manual.
type tokenSite struct {
	*pvesim.Cluster
	token      string
	flags      []string // of `quorate serve`
	job        string   // for prometheus.yml
	exporter   *exporter
	prometheus prom.Client
}

// newTokenSite returns a cluster whose first guest, vm:100, runs on pve1 under HA. It starts no exporter.
func newTokenSite(t *testing.T, o pvesim.Options, guests int) *tokenSite {
	t.Helper()
	return newTokenSiteWithHA(t, o, guests, func(guest int) bool { return guest == 0 })
}

func newTokenSiteWithHA(t *testing.T, o pvesim.Options, guests int, underHA func(guest int) bool) *tokenSite {
	t.Helper()
	const past = 20 * time.Minute // in which the cluster settles
	o.Start = time.Now().Add(-past)
	o.HAPace = cmp.Or(o.HAPace, 10)
	c, _ := simulateProxmox(t, o, guests, underHA)
	c.Advance(past)

	s := &tokenSite{Cluster: c, job: testkit.CoreConfig(t, "../../../docs/reference/token-service.md")}
	s.token = s.pveum(t, manualBlock(t, "reference/token-service.md", "Create a token"))

	places := map[string]string{
		"token":           write(t, "token", s.token),
		"pve-root-ca.pem": write(t, "ca.pem", string(c.CAPEM())),
	}
	for i := range 3 {
		places[fmt.Sprintf("https://pve%d:8006", i+1)] = "https://" + c.Node(1+i%o.Nodes).Addr()
	}
	for word := range strings.FieldsSeq(strings.TrimPrefix(manualBlock(t, "reference/token-service.md", "Without systemd"), "quorate serve")) {
		if !strings.HasPrefix(word, "--") && places[word] == "" {
			t.Fatalf("the manual has the unknown argument %q", word)
		}
		s.flags = append(s.flags, cmp.Or(places[word], word))
	}
	return s
}

// pveum applies commands of the manual to the simulator, and returns the token that they create.
func (s *tokenSite) pveum(t *testing.T, commands string) (token string) {
	t.Helper()
	for line := range strings.Lines(commands) {
		var user, name, path, role string
		var privsep bool
		var err error
		matches := func(_ int, err error) bool { return err == nil }

		switch {
		case matches(fmt.Sscanf(line, "pveum user add %s", &user)):
			s.AddUser(user, "")
		case matches(fmt.Sscanf(line, "pveum acl modify %s --roles %s --users %s", &path, &role, &user)):
			err = s.Grant(path, user, role)
		case matches(fmt.Sscanf(line, "pveum user token add %s %s --privsep %t", &user, &name, &privsep)):
			token, err = s.AddToken(user, name, privsep)
		default:
			err = errors.New("unknown command")
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
	return token
}

func (s *tokenSite) withCeph(t *testing.T) *tokenSite {
	t.Helper()
	if err := s.SpreadCeph(2); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *tokenSite) startExporter(t *testing.T) {
	t.Helper()
	s.exporter = startAlone(t, program(t), s.flags...)
}

// The exporter excuses the OSDs of a lost node for more than 10 minutes of real time. With this replacement, CephOSDDown ignores that, and
// waits by itself.
const osdExcuse, noOSDExcuse = " < 2)[35m:15s]) > 0\n        for: 0s", " <= 2)[35m:15s]) > 0\n        for: 3m"

// startPrometheus runs the job of the manual and core.yaml at workstationPace. No alert waits for more than half a minute of that.
func (s *tokenSite) startPrometheus(t *testing.T) {
	t.Helper()
	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	for name, text := range map[string]string{
		"core.yaml":      regexp.MustCompile(` for: \d+m`).ReplaceAllString(strings.Replace(string(core), osdExcuse, noOSDExcuse, 1), " for: 30s"),
		"prometheus.yml": strings.Replace(s.job, "localhost:9921", strings.TrimPrefix(s.exporter.url, "http://"), 1),
	} {
		file, err := workstationPace.File([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		paced, err := yaml.Marshal(file)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, name), paced, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	address := testkit.Address(t)
	cmd := exec.CommandContext(t.Context(), testkit.Program(t, "prometheus", "prometheus"),
		"--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data", "--web.listen-address="+address)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	s.prometheus = prom.Direct("http://"+address, "")
}

// awaitSeries waits until a query has a result.
func (s *tokenSite) awaitSeries(t *testing.T, query string) {
	t.Helper()
	polling.Eventually(t, func() error {
		series, err := s.prometheus.Query(t.Context(), query, time.Time{})
		if err == nil && len(series) == 0 {
			all, _ := s.prometheus.Query(t.Context(), "ALERTS", time.Time{})
			return fmt.Errorf("%s has no result; the alerts are %v", query, all)
		}
		return err
	})
}

// wantOnPage fails unless the status page has these texts.
func (s *tokenSite) wantOnPage(t *testing.T, texts ...string) {
	t.Helper()
	response, err := (&http.Client{Timeout: patience}).Get(s.exporter.url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}

	if found := regexp.MustCompile(`.{0,80}(quorate setup|data-page="|0 of 0)`).Find(page); found != nil {
		t.Errorf("the page has a text or link for an exporter on a node: %s", found)
	}

	header := regexp.MustCompile(`(?s)<header.*</header>`).Find(page)
	plain := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(header), ""))
	for _, text := range texts {
		if !strings.Contains(plain, text) {
			t.Errorf("the page lacks %q:\n%s", text, plain)
		}
	}
}
