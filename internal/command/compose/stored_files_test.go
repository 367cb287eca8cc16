package compose

import (
	"path"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/stored"
)

// storedContainer has the volumes of a first start on the machine monitor.
func storedContainer(t *testing.T) (*container, map[string]stored.File) {
	c := newContainer(t)
	files := stored.Machine(t, "1355c151/compose.tar.gz")
	for name, f := range files {
		c.put(t, name, f.Text)
	}
	return c, files
}

func TestAStoredPageKeepsItsPasswordAndItsCA(t *testing.T) {
	c, files := storedContainer(t)
	dir := c.Root + path.Join(stateDir, secure.PageDir)
	page, err := secure.KeepPage(dir, "pve", secure.PageNode("monitor", c.PageHost), time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}

	if page.Password+"\n" != files["/state/login/password"].Text || string(page.CA) != files["/state/login/page-ca.pem"].Text {
		t.Error("the page has another password or another CA")
	}
}

func TestStoredPasswordsAndTheRetentionOutlastAStart(t *testing.T) {
	c, files := storedContainer(t)
	c.run(t)

	for _, name := range []string{"/state/login/password", retentionFile, webConfigFile, path.Join(prometheusDir, passwordName())} {
		if c.get(t, name) != files[name].Text {
			t.Errorf("%s is not the stored file", name)
		}
	}
	if !strings.Contains(c.get(t, watchFile), files["/generated/prometheus/quorate-alertmanager.password"].Text) {
		t.Error("the watch has another password for Alertmanager")
	}
}
