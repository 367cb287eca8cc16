package exporter

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/prometheus/exporter-toolkit/web"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/webconfig"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/wait"
)

// A webConfig reads the web configuration in the root process.
type webConfig struct {
	path, authkey string
	log           *slog.Logger
	certificate   *ownCertificate // nil if the configuration is the user's

	file      textfile.Reloader
	last      []byte // the configuration that was returned last
	switching bool   // the warning was logged that turning TLS on or off needs a restart
	tls       bool   // the first configuration had TLS, so the server listens with TLS
	password  string // of the pager
	hash      []byte // cached, because each bcrypt hash has a new salt and would look like a changed configuration
}

// read checks the web configuration, replaces its paths by the content of the files, and adds the user of the pager.
func (w *webConfig) read() ([]byte, error) { // never called concurrently
	if w.path == "" {
		return nil, nil
	}
	data, err := w.file.Read(w.path)
	if err != nil {
		return nil, fmt.Errorf("read the web configuration: %w", err)
	}

	config, err := webconfig.Parse(w.path, data)
	if err != nil {
		return nil, malformedError{err.Error()}
	}
	if err := config.Check(); err != nil {
		return nil, malformedError{err.Error()}
	}

	// A file that is empty or has lost its users must not open the exporter. An editor may be saving the file, or the disk may be full.
	if err := config.Unfinished(); err != nil {
		return nil, malformedError{err.Error()}
	}
	if w.last == nil { // the first configuration decides whether the server listens with TLS
		w.tls = config.HasTLS()
	}
	if err := w.postponeTLSSwitch(config); err != nil {
		return nil, err
	}

	extraUsers := map[string]string{}
	if config.HasUsers() {
		if err := w.hashPassword(); err != nil {
			return nil, err
		}
		if w.hash != nil {
			extraUsers[secure.PagerUser] = string(w.hash)
		}
	}

	if c := w.certificate; c != nil {
		config.Contents = map[string][]byte{c.keyPairFile: c.keyPair()}
	}
	text, err := config.Inline(extraUsers)
	if err != nil {
		return nil, err
	}

	w.last = text
	return text, nil
}

// postponeTLSSwitch handles a new configuration that turns TLS on or off. Such a change takes effect only after a restart. If the
// configuration has users, they apply at once, and the server keeps its current TLS mode. A configuration without users is refused: it may
// rely on client certificates for protection, and a server that still runs without TLS would not check those.
func (w *webConfig) postponeTLSSwitch(config *webconfig.File) error {
	if config.HasTLS() == w.tls {
		w.switching = false
		return nil
	}

	reason := tlsSwitchError{path: w.path, on: config.HasTLS()}
	if !config.HasUsers() {
		return reason
	}
	if !w.switching {
		w.switching = true
		w.log.Warn("the change of TLS is not active yet", "err", reason)
	}

	if !w.tls { // a server that listens without TLS ignores the new TLS section
		return nil
	}
	last, err := webconfig.Parse(w.path, w.last)
	if err != nil {
		return err
	}
	config.UseTLSOf(last)
	return nil
}

// A tlsSwitchError reports that TLS cannot change. exporter-toolkit chooses between HTTP and HTTPS only when it starts to listen.
type tlsSwitchError struct {
	path string
	on   bool
}

func (e tlsSwitchError) Error() string {
	state := "off"
	if e.on {
		state = "on"
	}
	return fmt.Sprintf("web configuration %s turns TLS %s, which needs a restart: run `systemctl restart quorate`", e.path, state)
}

// Reason returns "restart", which differs from the reason "malformed" of an invalid file. The log shows an error only if its reason differs
// from the previous one. So with equal reasons, this error would not be logged if it followed a syntax error.
func (tlsSwitchError) Reason() string { return "restart" }

// hashPassword updates w.hash from the pager's password. The hash is nil if this node has no such password.
func (w *webConfig) hashPassword() error {
	login, err := ReadLogin(w.path, w.authkey)
	password := login.Password
	if password == "" {
		w.password = ""
		w.hash = nil
		return err
	}
	if password != w.password {
		w.password = password
		w.hash, err = bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost) // safe, because the password has 256 random bits
	}
	return err
}

// webReloadInterval is how often the web configuration is read again, so that renewed certificates take effect.
const webReloadInterval = 30 * time.Second

// openWeb gives exporter-toolkit a copy of the web configuration in a file in memory, and keeps that copy up to date. The web process needs
// the copy, because the original and its certificates may be readable only by root.
func (p *Program) openWeb(ctx context.Context, src *Sources, root *privsep.Client, log *slog.Logger) error {
	name := *p.Web.WebConfigFile
	if name == "" {
		return nil
	}

	text, err := call[[]byte](ctx, root, readWeb)
	for source.Reason(err) == "timeout" && ctx.Err() == nil { // never start without the configuration: it may require a login
		log.Warn("cannot read the web configuration yet; retrying", "err", err)
		text, err = call[[]byte](ctx, root, readWeb)
	}
	if err != nil {
		return err
	}

	active := &activeWebConfig{name: name, text: text}
	if active.file, err = active.validated(text); err != nil {
		return err
	}
	*p.Web.WebConfigFile = active.file.Name()

	changes := source.NewChangeLog(log, "cannot use the new web configuration; the previous one stays active", "the web configuration is valid again")
	src.Loop(func(ctx context.Context) error {
		for wait.Sleep(ctx, webReloadInterval) == nil {
			text, err := call[[]byte](ctx, root, readWeb)
			if err == nil {
				err = active.replace(text)
			}
			if ctx.Err() == nil {
				changes.Report(err)
			}
		}
		return nil
	})
	return nil
}

// An activeWebConfig is the copy of the web configuration that exporter-toolkit reads for each connection.
type activeWebConfig struct {
	name string // path of the original, for error messages
	text []byte
	file *os.File
}

// validated writes text to a new file in memory. It returns an error if exporter-toolkit does not accept the configuration.
func (a *activeWebConfig) validated(text []byte) (*os.File, error) {
	file, err := source.NewMemFile(text)
	if err != nil {
		return nil, err
	}
	if err := web.Validate(file.Name()); err != nil {
		_ = file.Close() // it is only in memory
		return nil, fmt.Errorf("web configuration %s: %w", a.name, err)
	}
	return file, nil
}

// replace activates a configuration if it is valid. An invalid one is never activated, because exporter-toolkit would then refuse all
// requests.
func (a *activeWebConfig) replace(text []byte) error {
	if bytes.Equal(text, a.text) {
		return nil
	}
	trial, err := a.validated(text)
	if err != nil {
		return err
	}
	_ = trial.Close() // it is only in memory
	if err := source.ReplaceMemFile(a.file, text); err != nil {
		return err
	}
	a.text = text
	return nil
}

// An access says whether requests to an exporter need TLS and a login.
type access struct{ tls, login bool }

// readAccess reads the copy of the web configuration in memory. path is "" if there is none.
func readAccess(path string) (access, error) {
	if path == "" {
		return access{}, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return access{}, err
	}
	config, err := webconfig.Parse(path, text)
	if err != nil {
		return access{}, err
	}
	return access{tls: config.HasTLS(), login: config.HasUsers()}, nil
}

// hasLogin reports whether the exporter is known to require a login.
func (p *Program) hasLogin() bool {
	a, err := readAccess(*p.Web.WebConfigFile)
	return err == nil && a.login
}
