package nodes

// The settings with which `quorate setup` installs the exporters. They are also the defaults of a cluster file. `quorate serve` needs no
// flag for this port, Ceph user and keyring.
const (
	ExporterUser     = "quorate@pve"
	ExporterRole     = "PVEAuditor"
	ExporterTokenID  = "exporter"
	ExporterPort     = 9921
	ExporterCephUser = "client.quorate"
	ExporterKeyring  = "/etc/ceph/ceph.client.quorate.keyring"
)
