package pvesim

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/secure"
)

const (
	exporterTokenFile = "/etc/quorate/pve-token"
	exporterDropIn    = "/etc/systemd/system/quorate.service.d/cluster.conf"
)

// limitExporterToLocalhost does what postinst does at the first installation of the package.
func (s *shell) limitExporterToLocalhost() {
	_, hasDropIn := s.files[exporterDropIn]
	_, hasUnit := s.files["/etc/systemd/system/quorate.service"]
	if !hasDropIn && !hasUnit {
		s.writeFile(exporterDropIn, "0644", "[Service]\nEnvironment=QUORATE_LISTEN_ADDRESS=127.0.0.1:9921\n")
	}
}

// exporterStart is what the exporter reads only when it starts.
type exporterStart struct {
	args     []string
	hasToken bool // without a token at its start, the exporter never uses the API
}

var exporterArgs = regexp.MustCompile(`(?m)^(?:Environment="CLUSTER_)?ARGS="?([^"\n]*)`)

// startExporter reads the flags from the files that the unit of the exporter names.
func (n *node) startExporter() (e exporterStart) {
	for _, path := range []string{exporterDropIn, "/etc/default/quorate"} {
		if found := exporterArgs.FindStringSubmatch(n.files[path].content); found != nil {
			e.args = append(e.args, strings.Fields(found[1])...)
		}
	}
	_, e.hasToken = n.files[exporterTokenFile]
	return e
}

// flag returns the value of a flag, or "".
func (e exporterStart) flag(name string) string {
	for _, arg := range e.args {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			return value
		}
	}
	return ""
}

func exporterProcess(s *shell) string {
	u := s.units["quorate"]
	if u == nil {
		return s.end("", 1, "")
	}
	return strings.Join(append([]string{"/usr/bin/quorate serve"}, u.exporter.args...), " ") + "\n"
}

// scrapeExporter answers curl for /metrics. The arguments are the scheme and the query.
func scrapeExporter(s *shell) string {
	scheme, query := s.args[1], s.args[2]
	u := s.units["quorate"]
	if u != nil {
		s.checkExporterAccess(u.exporter, scheme)
	}

	switch {
	case query == "?collect[]=disk":
		return diskMetrics(s)
	case query == "" && u != nil && s.localHTTP == nil:
		return s.sourceMetrics(u.exporter)
	}
	return s.getLocal("http://localhost:9921/metrics" + query)
}

// checkExporterAccess refuses a request with the wrong port, scheme or login.
func (s *shell) checkExporterAccess(e exporterStart, scheme string) {
	listen := cmp.Or(e.flag("--web.listen-address"), ":9921")
	refuseIf(!strings.Contains(strings.Join(s.words, " "), listen), 7, "curl: (7) Failed to connect")

	hasTLS := strings.Contains(s.files[e.flag("--web.config.file")].content, "tls_server_config")
	refuseIf(scheme == "https" && !hasTLS, 35, "curl: (35) wrong version number")
	refuseIf(scheme == "http" && hasTLS, 22, "curl: (22) The requested URL returned error: 400")

	if slices.Contains(e.args, secure.Flag) {
		refuseIf(!slices.Contains(s.words, secure.CurlConfig), 22, "curl: (22) The requested URL returned error: 401")
		refuseIf(s.files[secure.CurlConfig].content == "", 26, "curl: cannot read config from '%s'", secure.CurlConfig)
	}
}

// sourceMetrics returns quorate_source_up for the token and the key that are installed on the node.
func (s *shell) sourceMetrics(e exporterStart) string {
	text := "# TYPE quorate_source_up gauge\n"
	add := func(source string, up bool) {
		if !slices.Contains(e.args, "--no-collector."+source) {
			text += fmt.Sprintf("quorate_source_up{source=%q} %d\n", source, bit(up))
		}
	}

	if s.inCluster() {
		add("corosync", !s.halted["corosync"])
	}
	if e.hasToken {
		add("pve", s.running() && s.hasValidToken())
	}
	if _, configured := s.readFile("/etc/ceph/ceph.conf"); configured && s.c.ceph != nil {
		add("ceph", s.c.ceph.quorum() != nil && s.hasValidCephKey(e))
	}
	return text
}

func (s *shell) hasValidToken() bool {
	id, secret, _ := strings.Cut(strings.TrimSpace(s.files[exporterTokenFile].content), "=")
	user, _, _ := strings.Cut(id, "!")
	token := s.view().find(tokens, id)
	return s.c.usable(token) && s.c.usable(s.view().find(users, user)) && token.set["secret"] == secret
}

func (s *shell) hasValidCephKey(e exporterStart) bool {
	user := cmp.Or(e.flag("--ceph.user"), "client.quorate")
	keyring, _ := s.readFile(cmp.Or(e.flag("--ceph.keyring"), "/etc/ceph/ceph."+user+".keyring"))
	client, known := s.c.ceph.clients[user]
	return known && strings.Contains(keyring, client.key)
}
