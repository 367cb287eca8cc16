package collector

import "context"

var certificateNotRenewed = NewGauge("quorate_certificate_renewal_failed",
	"1 if the exporter must renew its certificate and cannot. Its log has the reason. Always 0 without a certificate from `quorate setup`.", "node")

// A CertificateState says whether the exporter fails to renew the certificate that `quorate setup` has created.
type CertificateState struct {
	Node          string
	RenewalFailed bool
}

// CertificateSpec describes the collector for the exporter's own certificate.
func CertificateSpec() Spec {
	return Spec{
		Name: "certificate", Scope: Node,
		Help:     "Renewal of the certificate of `quorate setup`.",
		Families: []*Family{certificateNotRenewed},
		Has:      func(s Sources) bool { return s.Certificate != nil },
		Lacks:    "this machine is not a node of Proxmox VE",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			c, err := s.Certificate(ctx)
			if err == nil {
				m.Add(certificateNotRenewed, boolean(c.RenewalFailed), c.Node)
			}
			return err
		},
	}
}
