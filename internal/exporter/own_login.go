package exporter

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/secure"
)

// WebConfig returns the path of the web configuration, or "". That of LoginHost is known only if the state directory is.
func (p *Program) WebConfig() string {
	if p.Sources.LoginHost == "" || p.Sources.StateDir == "" {
		return *p.Web.WebConfigFile
	}
	return filepath.Join(p.Sources.StateDir, secure.PageDir, secure.PageWebConfig)
}

// UseOwnLogin makes the login for LoginHost the web configuration, and creates those of its files that the state directory lacks.
func (p *Program) UseOwnLogin(log *slog.Logger) error {
	switch {
	case p.Sources.LoginHost == "":
		return nil
	case p.Half != "": // the process that has started this one has done the rest
		*p.Web.WebConfigFile = p.WebConfig()
		return nil
	case *p.Web.WebConfigFile != "":
		return errors.New("--web.login writes its own web configuration: leave out that flag, or --web.config.file")
	case p.Sources.isNode():
		return errors.New("--web.login is for an exporter with only a token: on a node, run `quorate setup --secure`")
	case p.Sources.StateDir == "":
		return errors.New("--web.login needs a directory for its password: add --state.dir")
	}
	if err := secure.CheckPageHost(p.Sources.LoginHost); err != nil {
		return fmt.Errorf("--web.login: %w", err)
	}

	// The name of the machine is left out. A new container has another one, and would get a CA that no Prometheus trusts.
	node := secure.PageNode("localhost", p.Sources.LoginHost)
	*p.Web.WebConfigFile = p.WebConfig()
	dir := filepath.Dir(*p.Web.WebConfigFile)
	if _, err := secure.KeepPage(dir, p.Sources.LoginHost, node, time.Now()); err != nil {
		return fmt.Errorf("--web.login: %w", err)
	}
	log.Info("the page and the metrics need HTTPS and a login", "user", secure.User,
		"password_file", filepath.Join(dir, secure.PagePassword), "ca_file", filepath.Join(dir, secure.PageCA))
	return nil
}
