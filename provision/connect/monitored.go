package connect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/connect/machine"
)

// ErrNeedsRoot means that the command has set up this machine, and that this user may not read how.
var ErrNeedsRoot = errors.New("only root can read which clusters this machine monitors: run this as root")

// A Monitored is a cluster that the command has set up on this machine, as other commands need it.
type Monitored struct {
	Name       string // the value of the label cluster
	Instance   string
	Node       string // a host name or an address for SSH
	Prometheus string // its URL; "" if it needs a login of the user

	port      int
	webConfig string
	watched   alertpath.Stack // empty until a run of this version has upgraded the instance
}

// Unit returns the systemd unit of the exporter.
func (m Monitored) Unit() string { return instance{name: m.Instance}.unit() }

// Dir returns the directory with the files of the exporter.
func (m Monitored) Dir() string { return instance{name: m.Instance}.dir() }

// Monitored returns the clusters that the command has set up on this machine. It asks no other program.
func (r *Run) Monitored() (clusters []Monitored, _ error) {
	if !r.Machine.Exists(machine.StateDir) {
		return nil, nil
	}
	all, err := r.readInstances()
	if errors.Is(err, fs.ErrPermission) {
		return nil, ErrNeedsRoot
	}
	if err != nil {
		return nil, err
	}

	for _, i := range all {
		if i.record == nil {
			continue
		}
		m := Monitored{
			Name:       i.record.Cluster,
			Instance:   i.name,
			Node:       hostOf(i.record.Node),
			Prometheus: i.flags.value(flagPrometheus),
			port:       i.port(i.record.Port),
			webConfig:  r.Machine.Path(i.file(secure.PageWebConfig)),
		}
		text, _ := r.Machine.Read(i.file(watchName)) // without it, Prometheus is asked for its Alertmanager
		if settings, err := alertpath.ParseSettings(text); err == nil {
			m.watched = settings.Stack
		}
		clusters = append(clusters, m)
	}
	return clusters, nil
}

// Client returns a client for the Prometheus of the cluster and its Alertmanager. It needs Prometheus only if no file has the address of
// Alertmanager.
func (m Monitored) Client(ctx context.Context) (prom.Client, error) {
	p := prom.Direct(m.Prometheus, m.watched.AlertmanagerURL).WithBundleNames()
	if password := m.watched.Password; password != "" {
		p.Password = func(context.Context) (string, error) { return password, nil }
		return p, nil
	}
	if p.Alertmanager != "" {
		return p, nil
	}

	const advice = "name it with --alertmanager URL"
	if m.Prometheus == "" {
		return p, errors.New("the address of Alertmanager is unknown: " + advice)
	}
	all, err := p.Alertmanagers(ctx)
	if err != nil {
		return p, fmt.Errorf("only Prometheus has the address of Alertmanager, and it cannot be read: %w: %s", err, advice)
	}
	if len(all) == 0 {
		return p, errors.New("there is no Alertmanager in the configuration of Prometheus: " + advice)
	}
	p.Alertmanager, _ = p.AddressFromHere(*all[0])
	return p.WithLocalLogins(), nil
}

// statusTimeout is longer than a scrape of the exporter, which ends in time even if no node answers.
const statusTimeout = 20 * time.Second

// Status returns the verdict of the exporter. query has the parameters of package nodestatus.
func (m Monitored) Status(ctx context.Context, query url.Values) (nodestatus.Answer, error) {
	answer, err := m.readStatus(ctx, query)
	switch {
	case err != nil:
		return answer, fmt.Errorf("the exporter of %s cannot be read: %w\n`quorate check` shows why, and `--host %s` reads the cluster over SSH", m.Name, err, m.Node)
	case answer.Format != nodestatus.Format:
		return answer, fmt.Errorf("%s runs another version of Quorate: run `quorate connect`, or read the cluster over SSH with `--host %s`", m.Unit(), m.Node)
	}
	return answer, nil
}

func (m Monitored) readStatus(ctx context.Context, query url.Values) (answer nodestatus.Answer, _ error) {
	// The user may have edited the password of the page, which takes effect only with the next run. This login cannot be edited.
	login, err := exporter.ReadLogin(m.webConfig, "")
	if err != nil {
		return answer, err
	}
	if login.CA == nil {
		return answer, errors.New("its login is missing: run `quorate connect`")
	}
	trust, err := login.TLS()
	if err != nil {
		return answer, err
	}

	address := url.URL{Scheme: "https", Host: net.JoinHostPort("127.0.0.1", strconv.Itoa(m.port)), Path: nodestatus.Path, RawQuery: query.Encode()}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return answer, err
	}
	request.SetBasicAuth(secure.PagerUser, login.Password)

	client := &http.Client{Timeout: statusTimeout, Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return answer, errors.Unwrap(err) // without the URL
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return answer, errors.New("it answers " + response.Status)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, 64<<20)).Decode(&answer)
	return answer, err
}
