package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	day = 24 * time.Hour
	// ownRenewal is the time before its end at which the daily run of pveupdate renews a certificate of the cluster's CA.
	ownRenewal = 14 * day
	// nearEnd is the time before its end from which a certificate counts only if its renewal is overdue. A later end raises no alert.
	nearEnd = 30 * day
	// nearEndOfCA is the time before its end from which a trusted CA counts. It is the highest limit of NodeCertificateExpires.
	nearEndOfCA = 90 * day
)

// A certificateFile is a row of certificates/info.
type certificateFile struct {
	Name      pve.Text `json:"filename"`
	NotBefore pve.Int  `json:"notbefore"`
	NotAfter  pve.Int  `json:"notafter"`
}

// CertificateEnd returns the fact of when the certificate of the web interface expires. The time is zero if it is unknown, or if
// the end is near and the renewal is not overdue.
func CertificateEnd(now func() time.Time) Fact[time.Time] {
	return Fact[time.Time]{
		Name:  "certificates",
		Lane:  InProxy,
		Every: 10 * time.Minute,
		Read: func(ctx context.Context, api pve.API, node string, _ time.Time) (time.Time, error) {
			files, err := pve.Read[[]certificateFile](ctx, api, pve.NodePath(node, "certificates/info"))
			return certificateEnd(files, now()), err
		},
	}
}

// certificateEnd follows pveproxy, which sends pveproxy-ssl.pem if that exists, and else pve-ssl.pem.
func certificateEnd(files []certificateFile, now time.Time) time.Time {
	starts, ends := map[pve.Text]time.Time{}, map[pve.Text]time.Time{}
	for _, f := range files {
		if f.NotAfter.Known {
			starts[f.Name] = time.Unix(f.NotBefore.V, 0)
			ends[f.Name] = time.Unix(f.NotAfter.V, 0)
		}
	}

	if end, isCustom := ends["pveproxy-ssl.pem"]; isCustom {
		if end.Sub(now) < nearEnd && now.Before(pve.RenewalOverdueAt(starts["pveproxy-ssl.pem"], end)) {
			return time.Time{}
		}
		return end
	}

	end := ends["pve-ssl.pem"]
	if ca, isRead := ends["pve-root-ca.pem"]; isRead && ca.Before(end) {
		return ca
	}
	if (end.Sub(now) - ownRenewal).Abs() < pve.RenewalDelay {
		return time.Time{}
	}
	return end
}

// A TrustEnd is the time from which the certificate of a node is refused.
type TrustEnd struct {
	At     time.Time // zero as for CertificateEnd
	IsOfCA bool      // the exporter's copy of the CA ends first
}

// TrustEnds returns the last end of each node's certificate, or that of the CA with which its URL is checked, if that is earlier and
// near. Proxmox VE 9.3 renews the cluster's CA, and a copy keeps its old date.
func (c *Cluster) TrustEnds() map[string]TrustEnd {
	ends := map[string]TrustEnd{}
	for node, last := range c.CertificateEnds.Last() {
		ends[node] = TrustEnd{At: last.Value}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	for name, n := range c.nodes {
		if n.client == nil {
			continue
		}
		ca, own := n.client.TrustedCAEnd(), ends[name].At
		isNear := !ca.IsZero() && ca.Sub(c.now()) < nearEndOfCA
		if isNear && (own.IsZero() || ca.Before(own)) {
			ends[name] = TrustEnd{At: ca, IsOfCA: true}
		}
	}
	return ends
}
