package exporter

import (
	"log/slog"
	"path/filepath"

	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source"
)

// openSites reads the file that `quorate connect` writes beside the WatchFile. Without a valid one, it returns zero values, because the
// metrics and the page work without it.
func (p *Program) openSites(log *slog.Logger) (*sites.Reader, sites.SharedLogin) {
	file := filepath.Join(filepath.Dir(p.WatchFile), sites.File)
	if p.WatchFile == "" || !Exists(file) {
		return nil, sites.SharedLogin{}
	}

	others, login, err := readSites(file, log)
	if err != nil {
		log.Error("cannot read the other clusters of this machine, and their login", "file", file, "err", err)
	}
	return others, login
}

func readSites(file string, log *slog.Logger) (*sites.Reader, sites.SharedLogin, error) {
	text, err := source.ReadFile(file)
	if err != nil {
		return nil, sites.SharedLogin{}, err
	}
	settings, err := sites.ParseSettings(text)
	if err != nil {
		return nil, sites.SharedLogin{}, err
	}
	own, err := readPageLogin(filepath.Join(filepath.Dir(file), secure.PageSecrets))
	if err != nil {
		return nil, sites.SharedLogin{}, err
	}

	others, err := sites.NewReader(settings.Others, log)
	return others, sites.SharedLogin{Password: settings.SharedPassword, Login: own.Password}, err
}
