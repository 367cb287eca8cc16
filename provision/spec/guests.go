package spec

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// HA is the configuration of high availability.
type HA struct {
	// What happens to the HA guests of a node that shuts down. Without it, the setting is not changed.
	ShutdownPolicy string `yaml:"shutdownPolicy" enum:"freeze,failover,conditional,migrate"`
	// Kernel module that resets a node without quorum. Without it, the setting is not changed.
	Watchdog string `yaml:"watchdog" enum:"softdog,ipmi_watchdog,iTCO_wdt"`
	// Preferred nodes for HA guests: HA groups on Proxmox VE 8, node-affinity rules on 9.
	Groups []HAGroup `yaml:"groups"`
}

// HAGroup is a list of preferred nodes for HA guests.
type HAGroup struct {
	// Name of the HA group or rule.
	Name string `yaml:"name" need:"yes" form:"id"`
	// Nodes with their priorities. The HA manager uses the online node with the highest priority.
	Nodes map[string]int `yaml:"nodes" need:"yes" min:"0" max:"1000"`
	// Never run the guests on other nodes, even if all nodes of the group are offline.
	Restricted bool `yaml:"restricted"`
	// Do not move the guests back when a node with a higher priority is online again.
	NoFailback bool `yaml:"nofailback"`
}

// OwnTag is the tag of guests that were created from a cluster file.
const OwnTag = "quorate"

// Guest is one virtual machine.
type Guest struct {
	// ID of the VM in the cluster.
	VMID int `yaml:"vmid" need:"yes" min:"100" max:"999999999"`
	// Name of the VM: letters, digits, hyphens and dots.
	Name string `yaml:"name" need:"yes" form:"guest"`
	// Node on which the VM is created. The HA manager can move it later.
	Node string `yaml:"node" need:"yes" form:"host"`
	// Tags of the VM. With no-alert, a stopped VM raises no alert. apply never removes a tag, also not with --prune.
	Tags []string `yaml:"tags" form:"tag"`
	// What the first disk or the CD drive of a new VM contains.
	Template Template `yaml:"template"`
	// CPU of the VM.
	CPU CPU `yaml:"cpu"`
	// Memory in MiB, or with a unit such as 2G. Default: 2048.
	Memory MiB `yaml:"memory" default:"2048"`
	// Disks of the VM.
	Disks []Disk `yaml:"disks"`
	// Network cards of the VM.
	Net []Interface `yaml:"net"`
	// Start the VM when its node boots. This has no effect on an HA guest.
	OnBoot bool `yaml:"onBoot"`
	// The VM runs qemu-guest-agent.
	Agent bool `yaml:"agent"`
	// Make the VM an HA guest.
	HA *GuestHA `yaml:"ha"`
	// Login and address for a cloud image. The VM gets a cloud-init drive on the storage of its first disk.
	CloudInit *CloudInit `yaml:"cloudInit"`
}

// BootOrder returns the property boot of a new VM, or "" if it has no drive. It boots from its first disk, and then from the ISO image.
func (g Guest) BootOrder() string {
	var buses []string
	if len(g.Disks) > 0 {
		buses = append(buses, g.Disks[0].Bus)
	}
	if g.Template.ISO != "" {
		buses = append(buses, "ide2")
	}
	if len(buses) == 0 {
		return ""
	}
	return "order=" + strings.Join(buses, ";")
}

// HasMACOf reports whether the entry has a MAC address of a VM. It then describes that VM, whatever its name is.
func (g Guest) HasMACOf(vm pve.VM) bool {
	for _, card := range vm.Cards() {
		if slices.ContainsFunc(g.Net, func(n Interface) bool { return n.MAC != "" && strings.EqualFold(n.MAC, card.MAC) }) {
			return true
		}
	}
	return false
}

// Template is the source for a new VM. Without it, the disks are empty.
type Template struct {
	// ISO image for the CD drive, for example local:iso/debian.iso.
	ISO string `yaml:"iso" form:"volume"`
	// Disk image to import as the first disk, for example local:import/debian.qcow2. A cloud image needs cloudInit.
	Import string `yaml:"import" form:"volume"`
}

// CloudInit is the login and the address of a VM from a cloud image. The VM uses the name servers of its node.
type CloudInit struct {
	// User to log in as. Without it, the default user of the image, such as debian.
	User string `yaml:"user" form:"login"`
	// SSH public keys of the user, each as the line of a .pub file. They replace other keys in the settings of the VM.
	SSHKeys []string `yaml:"sshKeys" need:"yes"`
	// Address of the first network card: dhcp, or an IPv4 or IPv6 address such as 10.0.10.50/24. Default: dhcp.
	Address string `yaml:"address" default:"dhcp" form:"ipconfig"`
	// Gateway for a fixed address.
	Gateway netip.Addr `yaml:"gateway"`
}

// CPU is the CPU of a VM.
type CPU struct {
	// Cores per socket. Default: 1.
	Cores int `yaml:"cores" default:"1" min:"1" max:"128"`
	// Number of sockets. Default: 1.
	Sockets int `yaml:"sockets" default:"1" min:"1" max:"4"`
	// CPU type. A VM with the type host can only migrate between nodes with the same CPU. Default:
	// x86-64-v2-AES.
	Type string `yaml:"type" default:"x86-64-v2-AES" form:"word"`
}

// Disk is a disk of a VM.
type Disk struct {
	// Bus and number, for example scsi0, virtio1 or sata0.
	Bus string `yaml:"bus" need:"yes" form:"bus"`
	// Storage for the disk: an entry of spec.storage, or any storage that the node has, such as ZFS or LVM-thin.
	Storage string `yaml:"storage" need:"yes" form:"storage"`
	// Size of the disk. It can grow, but not shrink.
	Size Bytes `yaml:"size" need:"yes"`
	// Cache mode. For a disk on Ceph it also controls the RBD cache; the Ceph option rbd_cache has no effect.
	// Default: none.
	Cache string `yaml:"cache" default:"none" enum:"none,writeback,writethrough,directsync,unsafe"`
	// Return freed blocks to the storage.
	Discard bool `yaml:"discard"`
	// Present the disk to the VM as an SSD.
	SSD bool `yaml:"ssd"`
	// Use a separate I/O thread. Only for scsi and virtio.
	IOThread bool `yaml:"iothread"`
}

// Interface is a network card of a VM.
type Interface struct {
	// Name in Proxmox VE, for example net1. Default: the position in this list; the first card is net0.
	Device string `yaml:"device" form:"card"`
	// Bridge on the node.
	Bridge string `yaml:"bridge" need:"yes" form:"interface"`
	// Model of the card. Default: virtio.
	Model string `yaml:"model" default:"virtio" enum:"virtio,e1000,e1000e,rtl8139,vmxnet3"`
	// VLAN tag. 0 means untagged.
	VLAN int `yaml:"vlan" min:"0" max:"4094"`
	// MAC address. Without it, Proxmox VE chooses one.
	MAC string `yaml:"mac" form:"mac"`
}

// Container is an existing container under HA.
type Container struct {
	// ID of the container in the cluster.
	VMID int `yaml:"vmid" need:"yes" min:"100" max:"999999999"`
	// HA settings of the container.
	HA *GuestHA `yaml:"ha" need:"yes"`
}

// GuestHA is the HA configuration of a VM or a container.
type GuestHA struct {
	// Requested HA state. Default: started.
	State string `yaml:"state" default:"started" enum:"started,stopped,disabled,ignored"`
	// A group of spec.ha.groups. Without it, the guest can run on any node.
	Group string `yaml:"group" form:"id"`
	// Number of attempts to start the guest again on the same node. Default: 1.
	MaxRestart int `yaml:"maxRestart" default:"1" keep:"yes" min:"0" max:"10"`
	// Number of attempts to start the guest on another node. Default: 1.
	MaxRelocate int `yaml:"maxRelocate" default:"1" keep:"yes" min:"0" max:"10"`
}

// Backup is the list of scheduled backups.
type Backup struct {
	// Backup jobs.
	Jobs []BackupJob `yaml:"jobs"`
}

// BackupJob is one scheduled backup.
type BackupJob struct {
	// ID of the job.
	ID string `yaml:"id" need:"yes" form:"job"`
	// Calendar event, for example 02:00 or sun 03:00. Cron lines do not work.
	Schedule string `yaml:"schedule" need:"yes" form:"calendar"`
	// Storage for the backups: an entry of spec.storage, or any storage that the nodes have.
	Storage string `yaml:"storage" need:"yes" form:"storage"`
	// Run the job only on this node. It then backs up only the guests that are there at that time. Without it, a new
	// job runs on all nodes.
	Node string `yaml:"node" form:"host"`
	// Backup mode. With snapshot, the guest keeps running. Default: snapshot.
	Mode string `yaml:"mode" default:"snapshot" enum:"snapshot,suspend,stop"`
	// Compression. It has no effect on a Proxmox Backup Server. Default: zstd.
	Compress string `yaml:"compress" default:"zstd" enum:"zstd,lzo,gzip,none"`
	// Back up all guests.
	All bool `yaml:"all"`
	// Back up only these guests.
	VMIDs []int `yaml:"vmids" min:"100" max:"999999999"`
	// With all: true, do not back up these guests.
	Exclude []int `yaml:"exclude" min:"100" max:"999999999"`
	// Run the job. Default: true.
	Enabled bool `yaml:"enabled" default:"true" keep:"yes"`
	// Send an e-mail always, or only after a failure.
	Notify string `yaml:"notify" enum:"always,failure"`
	// Which backups to keep. Without it, the setting of the storage applies.
	Prune Prune `yaml:"prune"`
}

// Monitoring is the exporter, its account and the pager.
type Monitoring struct {
	// API user for the exporter. Default with exporter.install: quorate@pve.
	User string `yaml:"user" form:"user"`
	// Role of the user on /. Default: PVEAuditor.
	Role string `yaml:"role" form:"word"`
	// API token of the user.
	Token MonitoringToken `yaml:"token"`
	// Ceph user for the exporter.
	Cephx Cephx `yaml:"cephx"`
	// The exporter on every node.
	Exporter Exporter `yaml:"exporter"`
	// File on this machine for the list of exporters, in the format of file_sd_configs of Prometheus. Without
	// it, no file is written.
	Targets string `yaml:"targets"`
	// Prometheus and Alertmanager on nodes of the cluster.
	Pager Pager `yaml:"pager"`
}

// Pager is Prometheus and Alertmanager, which send alerts from nodes of the cluster.
type Pager struct {
	// Nodes with a pager. Use three: an alert is then sent even if two of them are offline. You still get one
	// message for each alert.
	Nodes []string `yaml:"nodes" form:"host"`
	// Where to send alerts: e-mail addresses, ntfy://HOST/TOPIC, or files on this machine with one address per
	// line. Use a file for addresses with a secret. docs/guides/addresses.md lists all forms.
	Notify []string `yaml:"notify"`
	// URL that the pager requests once a minute. The service at this URL informs you when the requests stop.
	// Without this field, an installed heartbeat stays; none removes it.
	Heartbeat string `yaml:"heartbeat" form:"heartbeat"`
}

// Declared is true if monitoring is to be set up.
func (m Monitoring) Declared() bool { return m.User != "" }

// MonitoringToken is the API token of the exporter.
type MonitoringToken struct {
	// ID of the token, the part after the exclamation mark. Default: exporter, or quorate if the file names a user.
	ID string `yaml:"id" form:"id"`
	// Give the token separate rights instead of all rights of the user. Default: true.
	PrivSep bool `yaml:"privsep" keep:"yes"`
	// File on this machine for the secret of the token. Proxmox VE shows the secret only once. Default with
	// exporter.install: CLUSTER/exporter.token in the state directory.
	SecretOut string `yaml:"secretOut"`
}

// Cephx is the Ceph user of the exporter.
type Cephx struct {
	// Name of the Ceph user. Default with exporter.install: client.quorate, which is created if the cluster has Ceph.
	Name string `yaml:"name" form:"cephx"`
	// Keyring file on every node. Default: /etc/ceph/ceph.client.quorate.keyring, or
	// /etc/quorate/ceph.NAME.keyring if the file names a Ceph user.
	Keyring string `yaml:"keyring" form:"path"`
}

// Exporter is `quorate serve` on every node.
type Exporter struct {
	// Install and start the exporter on every node, with an API token and a Ceph user, as `quorate setup` does.
	Install bool `yaml:"install"`
	// Debian package (.deb) on this machine to install. Without it, apply copies its own program to the nodes, as a package if a node has that.
	Package string `yaml:"package"`
	// Require TLS and a login for the status page and the metrics. Default: true for a new installation; otherwise what the nodes have.
	// If the exporters are open and no answer is stored, as after an upgrade from 0.13, apply stops until you set it.
	Secure *bool `yaml:"secure"`
	// Port of the exporter. Default: 9921.
	Port int `yaml:"port" min:"1" max:"65535"`
}
