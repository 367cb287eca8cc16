package collector

import "context"

var certificateNotRenewed = NewGauge("quorate_certificate_renewal_failed",
	"1 if the exporter must renew its certificate and cannot. Its log has the reason. Always 0 without a certificate from `quorate setup`.", "node")

var exporterOpen = NewGauge("quorate_exporter_open",
	"1 if other machines can read the exporter without a login, and its user has not chosen that, else 0. With only a token, it has no node, and is never 0.", "node")

var monitoringDiskNearFull = NewGauge("quorate_monitoring_disk_near_full",
	"1 if the disk of Prometheus has less than 10 % and less than 5 GiB free, else 0. Only after `quorate connect`, with Prometheus on the same machine.")

// DiskSpace is the size of a file system in bytes. What only root may use is in neither field.
type DiskSpace struct{ Used, Available uint64 }

// isNearFull leaves out a large disk with room for weeks.
func (d DiskSpace) isNearFull() bool {
	const enough = 5 << 30
	return d.Available < enough && d.Available < (d.Used+d.Available)/10
}

// A CertificateState says whether the exporter fails to renew the certificate that `quorate setup` has created.
type CertificateState struct {
	Node          string
	RenewalFailed bool
}

// CertificateSpec describes the collector for the exporter's own certificate.
func CertificateSpec() Spec {
	return Spec{
		Name: "certificate", Scope: Node,
		Help:     "Renewal of the certificate of `quorate setup`, a missing login, and the disk of Prometheus.",
		Families: []*Family{certificateNotRenewed, exporterOpen, monitoringDiskNearFull},
		Has:      func(s Sources) bool { return s.Certificate != nil || s.IsOpen || s.MonitoringDisk != nil },
		Lacks:    "this machine is not a node of Proxmox VE",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			if s.MonitoringDisk != nil {
				if space, isKnown := s.MonitoringDisk(ctx); isKnown {
					m.Add(monitoringDiskNearFull, boolean(space.isNearFull()))
				}
			}
			if s.Certificate == nil {
				if s.IsOpen {
					m.Add(exporterOpen, 1, "")
				}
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
