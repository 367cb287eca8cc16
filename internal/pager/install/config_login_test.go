package install

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
)

func newLogin(t *testing.T) Login {
	t.Helper()
	login, err := KeepOrCreateLogin("", "")
	if err != nil {
		t.Fatal(err)
	}
	return login
}

func TestOnlyALoginAddsSilencesAlertsAndMessages(t *testing.T) {
	people := &inbox{}
	hook := httptest.NewServer(people)
	defer hook.Close()
	c := config(t, "generic+"+hook.URL+"/?template=json")
	c.Pagers = c.Pagers[:1]
	c.Nodes = nil
	node := startNode(t, c, c.Pagers[0], http.DefaultClient)
	run(t, node.start[pager.PrometheusUnit]...)

	// Prometheus, Alertmanager and the relay log in to each other.
	if err := node.chain.Test(t.Context()); err != nil || people.with("Test of the pager") == 0 {
		t.Fatalf("the test message has not arrived: %v", err)
	}
	poll.Until(t, "the scrape of Alertmanager", func() bool {
		up, _ := node.chain.Query(t.Context(), `up{job="`+pager.AlertmanagerJob+`"} == 1`, time.Time{})
		return len(up) == 1
	})

	own := node.chain.Client
	for _, address := range []string{own.Alertmanager + "/api/v2/silences", own.Alertmanager + "/api/v2/alerts", own.Relay + "/0", own.Relay + "/test"} {
		for _, login := range []string{"", secure.PagerUser + ":wrong@"} {
			answer, err := http.Post(strings.Replace(address, "://", "://"+login, 1), "application/json", strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			_ = answer.Body.Close()
			if answer.StatusCode != http.StatusUnauthorized {
				t.Errorf("%s with the login %q: %s", address, login, answer.Status)
			}
		}
	}

	own.Password = nil // as the exporter reads the relay
	if _, err := own.SentMessages(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestALoginIsKeptUnlessItIsDamaged(t *testing.T) {
	first := newLogin(t)
	webConfig := string(first.files()[1].Data)
	if again, err := KeepOrCreateLogin(first.Password, webConfig); err != nil || again != first {
		t.Errorf("an installed login has changed: %v", err)
	}

	cutOff := webConfig[:len(webConfig)-20]
	if got, err := KeepOrCreateLogin(first.Password, cutOff); err != nil || got.Password != first.Password || len(got.Hash) != len(first.Hash) {
		t.Errorf("a damaged hash is not replaced, or the password is: %v", err)
	}
	if got, err := KeepOrCreateLogin(first.Password[:5], webConfig); err != nil || len(got.Password) != len(first.Password) || got.Hash == first.Hash {
		t.Errorf("a damaged password is not replaced, or its hash is kept: %v", err)
	}
}

func TestOnlyRootReadsThePasswordAndGrafanaGetsIt(t *testing.T) {
	c := config(t, "me@example.com")
	c.Login = newLogin(t)
	own, err := c.Files(c.Pagers[0])
	if err != nil {
		t.Fatal(err)
	}
	grafana, err := c.Grafana("pve1")
	if err != nil {
		t.Fatal(err)
	}

	texts := map[string]string{}
	for _, f := range slices.Concat(own, grafana) {
		texts[f.Path] = string(f.Data)
		if f.Mode != "0600" && strings.Contains(texts[f.Path], c.Login.Password) {
			t.Errorf("%s has the password, and the mode %s", f.Path, f.Mode)
		}
	}
	for _, unit := range Units() {
		if !strings.Contains(texts[pager.UnitDir+unit], "\nLoadCredential=password:/etc/quorate-pager/password\n") {
			t.Errorf("%s does not get the password", unit)
		}
	}

	type source struct {
		BasicAuth bool              `yaml:"basicAuth"`
		User      string            `yaml:"basicAuthUser"`
		Secrets   map[string]string `yaml:"secureJsonData"`
	}
	var provisioned struct{ Datasources []source }
	if err := yaml.Unmarshal(grafana[0].Data, &provisioned); err != nil {
		t.Fatal(err)
	}
	got := provisioned.Datasources[1]
	variable := strings.TrimPrefix(got.Secrets["basicAuthPassword"], "$")
	_, envFile, _ := strings.Cut(strings.TrimSpace(texts[GrafanaDropIn]), "EnvironmentFile=-")
	if !got.BasicAuth || got.User != secure.PagerUser || texts[envFile] != variable+"="+c.Login.Password+"\n" {
		t.Errorf("the data source %+v does not get the password from %q", got, envFile)
	}
}
