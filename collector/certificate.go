package collector

import "context"

var certificateNotRenewed = NewGauge("quorate_certificate_renewal_failed",
	"1 if the exporter must renew its certificate and cannot. Its log has the reason. Always 0 without a certificate from `quorate setup`.", "node")

var exporterOpen = NewGauge("quorate_exporter_open",
	"1 if other machines can read the exporter without a login, and its user has not chosen that, else 0. With only a token, it has no node, and is never 0.", "node")

// A CertificateState says whether the exporter fails to renew the certificate that `quorate setup` has created.
type CertificateState struct {
	Node          string
	RenewalFailed bool
}

// CertificateSpec describes the collector for the exporter's own certificate.
func CertificateSpec() Spec {
	return Spec{
		Name: "certificate", Scope: Node,
		Help:     "Renewal of the certificate of `quorate setup`, and a missing login.",
		Families: []*Family{certificateNotRenewed, exporterOpen},
		Has:      func(s Sources) bool { return s.Certificate != nil || s.IsOpen },
		Lacks:    "this machine is not a node of Proxmox VE",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			if s.Certificate == nil {
				m.Add(exporterOpen, 1, "")
				return nil
			}
			c, err := s.Certificate(ctx)
			if err == nil {
				m.Add(certificateNotRenewed, boolean(c.RenewalFailed), c.Node)
				m.Add(exporterOpen, boolean(s.IsOpen), c.Node)
			}
			return err
		},
	}
}
