package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// The daily run of pveupdate renews a certificate of ACME within 30 days of its end, and the one of the cluster's CA within 14.
const (
	day         = 24 * time.Hour
	acmeRenewal = 30 * day
	ownRenewal  = 14 * day
	// renewalDelay is longer than the time between two such runs, which systemd delays by up to 5 hours.
	renewalDelay = 2 * day
)

// A certificateFile is a row of certificates/info.
type certificateFile struct {
	Name      pve.Text `json:"filename"`
	NotBefore pve.Int  `json:"notbefore"`
	NotAfter  pve.Int  `json:"notafter"`
}

// CertificateEnd returns the fact of when the certificate of the web interface expires. The time is zero if it is unknown, or if
// Proxmox VE is about to renew the certificate.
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
		left := end.Sub(now)
		isRenewedDaily := left > 0 && left < acmeRenewal && now.Sub(starts["pveproxy-ssl.pem"]) < renewalDelay
		if isRenewedDaily {
			return time.Time{}
		}
		return end
	}

	end := ends["pve-ssl.pem"]
	if ca, isRead := ends["pve-root-ca.pem"]; isRead && ca.Before(end) {
		return ca
	}
	if (end.Sub(now) - ownRenewal).Abs() < renewalDelay {
		return time.Time{}
	}
	return end
}
