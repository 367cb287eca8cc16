package remote

import (
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// ownExporter is the advice for the URL of a host that is not in the cluster of the other URLs.
const ownExporter = "a standalone host or another cluster needs its own exporter, with its own token and its own label cluster"

// An advice says what to do about a URL. The values that differ between nodes are apart, so that one line can serve several URLs.
type advice struct {
	steps        []string
	urls         []string // with a name for which the certificate is valid
	fingerprints []string
}

func toDo(step string) advice { return advice{steps: []string{step}} }

func (a advice) stepsText() string { return strings.Join(a.steps, "; ") }

func (a advice) String() string {
	parts := slices.Clone(a.steps)
	if len(a.urls) > 0 {
		parts = append(parts, "use the name of the certificate, if it leads to the same node: "+repeatFlag("--pve.url", a.urls))
	}
	if len(a.fingerprints) > 0 {
		parts = append(parts, "the last resort is a fingerprint, which stops working when the certificate is renewed: "+
			"compare it with `pvenode cert info` on the node, and add "+repeatFlag("--pve.fingerprint", a.fingerprints))
	}
	return strings.Join(parts, "; ")
}

func repeatFlag(flag string, values []string) string {
	return flag + "=" + strings.Join(values, " "+flag+"=")
}

// otherURLs is what the last reads of the other URLs have shown. The repair of one URL must not break them.
type otherURLs struct {
	acceptToken bool
	useCAs      bool // one has a certificate of a CA that is trusted now
	needCAFile  bool // one has a refused certificate that the system's CAs do not accept
}

// othersThan returns the state of all URLs but that of e. c.mu must be locked.
func (c *Cluster) othersThan(e *endpoint) (others otherURLs) {
	areAllPinned := len(c.trust.config.Fingerprints) >= len(c.endpoints)
	for _, other := range c.endpoints {
		if other == e || other.url.readAt.IsZero() {
			continue
		}

		f := other.url.failure
		switch {
		case f == nil:
			others.acceptToken = true
			others.useCAs = others.useCAs || !areAllPinned
		case f.certificate != nil:
			others.useCAs = others.useCAs || f.certificate.issuerErr == nil
			others.needCAFile = others.needCAFile || f.certificate.systemCA == nil
		case f.hasReply():
			others.useCAs = others.useCAs || !areAllPinned
		}
	}
	return others
}

// advise returns a copy of the failure of a URL, with the advice that fits all URLs. c.mu must be locked.
func (c *Cluster) advise(e *endpoint, f *Failure) *Failure {
	advised := *f
	others := c.othersThan(e)
	hasNeverWorked := e.url.node == ""

	switch {
	case f.certificate != nil:
		advised.advice = f.certificate.advice(others)
	case hasNeverWorked && others.acceptToken && pve.IsKind(f, pve.Unauthorized):
		advised.advice = toDo("another URL accepts this token: " + ownExporter + "; on a node of this cluster, run `systemctl status pve-cluster`")
	case hasNeverWorked && f.IsSilent() && !f.hasReply():
		advised.advice.steps = append(c.routeHints(e, f), f.advice.steps...)
	}
	return &advised
}

// routeHints says why a URL that works in a browser may get no connection here.
func (c *Cluster) routeHints(e *endpoint, f *Failure) (hints []string) {
	_, isUnknownName := errors.AsType[*net.DNSError](f)
	if !e.hasPort && !isUnknownName {
		hints = append(hints, "a URL without a port means port "+pve.DefaultPort+": for a reverse proxy, add :443")
	}
	if c.hasProxyVariable {
		hints = append(hints, "HTTPS_PROXY is not used: the exporter needs a direct connection")
	}
	return hints
}

// adviseViews gives the views that have failed the advice that fits all URLs.
func (c *Cluster) adviseViews(views []View) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, v := range views {
		if f := v.Failure(); f != nil {
			views[i].Err = c.advise(c.endpoints[v.index], f)
		}
	}
}
