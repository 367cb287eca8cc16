// Package spec reads, checks and writes the cluster file, cluster.yaml.
//
// Parse returns a Cluster, or all mistakes of the file with line numbers. FromInventory describes an existing cluster, and
// Marshal writes a Cluster to a file. Nothing here connects to a cluster.
package spec

import "net/netip"

// The first two lines of a cluster file.
const (
	APIVersion = "quorate/v1"
	Kind       = "Cluster"
)

// Cluster is the whole cluster file.
type Cluster struct {
	// Version of the file format. Always quorate/v1.
	APIVersion string `yaml:"apiVersion" need:"yes" enum:"quorate/v1"`
	// Always Cluster.
	Kind string `yaml:"kind" need:"yes" enum:"Cluster"`
	// The name of the cluster.
	Metadata Metadata `yaml:"metadata" need:"yes"`
	// The description of the cluster.
	Spec Spec `yaml:"spec" need:"yes"`

	file      string
	positions map[string]Position // fields in the file, by path
	defaults  map[string]string   // values that are not in the file, as text by path
	notes     []string            // parts of an existing cluster that the file cannot describe
	invisible []string            // see InvisibleText
	allGiven  bool                // see WithAllGiven
}

// Metadata is the name of the cluster.
type Metadata struct {
	// Name of the cluster, at most 15 characters: letters, digits and hyphens. It cannot be changed later.
	Name string `yaml:"name" need:"yes" form:"host"`
}

// Spec is the description of the cluster. Quorate does not change settings that the file does not mention.
type Spec struct {
	// Release of Proxmox VE, and its package repository.
	PVE PVE `yaml:"pve"`
	// How Quorate connects to the nodes.
	Access Access `yaml:"access" need:"yes"`
	// The networks of the cluster. You choose their names, and the nodes refer to them.
	Networks map[string]Network `yaml:"networks" need:"yes"`
	// The nodes, in the order in which they join. The first node creates the cluster.
	Nodes []Node `yaml:"nodes" need:"yes"`
	// Settings of corosync that differ from the defaults of Proxmox VE.
	Corosync Corosync `yaml:"corosync"`
	// The Ceph cluster on the nodes.
	Ceph Ceph `yaml:"ceph"`
	// Storages of Proxmox VE (storage.cfg).
	Storage []Storage `yaml:"storage"`
	// Settings for high availability.
	HA HA `yaml:"ha"`
	// Virtual machines. Quorate creates and changes them, but never removes one.
	Guests []Guest `yaml:"guests"`
	// HA settings of existing containers. Quorate does not create containers, and changes nothing else of them.
	Containers []Container `yaml:"containers"`
	// Scheduled backups.
	Backup Backup `yaml:"backup"`
	// The exporter and the pager.
	Monitoring Monitoring `yaml:"monitoring"`
	// Names of preflight checks that the running cluster already fails. import writes this list. validate cannot see
	// the cluster, and reports the errors of these checks as warnings. plan and apply do not use the list.
	KnownErrors []string `yaml:"knownErrors" form:"id"`
}

// PVE is the release of Proxmox VE and its package repository.
type PVE struct {
	// Major release on all nodes: 8 or 9. Default: 9.
	Major int `yaml:"major" default:"9" min:"8" max:"9"`
	// Package repository to enable on the nodes. With leave, the repositories are not changed. Default:
	// no-subscription.
	Repository string `yaml:"repository" default:"no-subscription" enum:"no-subscription,enterprise,test,leave"`
	// Install all package updates on a node before it joins.
	Upgrade bool `yaml:"upgrade"`
	// Which nodes get the names of all nodes in /etc/hosts: all, or only new ones that have not joined yet.
	// Default: all.
	Hosts string `yaml:"hosts" default:"all" enum:"all,new"`
}

// HostsOfNewNodes is the value of PVE.Hosts with which /etc/hosts of members is not changed.
const HostsOfNewNodes = "new"

// Access is how Quorate connects to the nodes.
type Access struct {
	// Access to the Proxmox VE API, port 8006 of each node.
	API APIAccess `yaml:"api"`
	// Access over SSH, for everything that the API does not offer.
	SSH SSHAccess `yaml:"ssh"`
}

// APIAccess is the login to the Proxmox VE API, port 8006 of each node.
type APIAccess struct {
	// User with its realm. To create a cluster, join nodes and create OSDs, this must be root@pam. Default:
	// root@pam.
	User string `yaml:"user" default:"root@pam" form:"user"`
	// Password of the user. Not needed with --transport ssh.
	Password Secret `yaml:"password"`
	// API token in the form USER@REALM!ID=SECRET. It is used if no password is given. A token with the role
	// PVEAuditor is enough for plan, verify and import. It cannot create a cluster, join nodes or create OSDs.
	Token Secret `yaml:"token"`
	// How to check the certificates of the API.
	TLS TLS `yaml:"tls"`
}

// TLS is how the certificates of the API are checked.
type TLS struct {
	// ca: the certificate is signed by the CA in caFile. fingerprint: the certificate has the fingerprint given
	// for the node. trust-on-first-use: Quorate reads the certificate over SSH at the first connection and
	// saves it. Default: ca if caFile is given, else trust-on-first-use.
	Pin string `yaml:"pin" default:"trust-on-first-use" enum:"ca,fingerprint,trust-on-first-use"`
	// A copy of /etc/pve/pve-root-ca.pem.
	CAFile string `yaml:"caFile"`
}

// SSHAccess is the login over SSH to each node.
type SSHAccess struct {
	// Must be root, because pvesh, pveceph and apt need it. Default: root.
	User string `yaml:"user" default:"root" form:"word"`
	// Port of the SSH server. Default: the one in ~/.ssh/config, else 22.
	Port int `yaml:"port" min:"1" max:"65535"`
	// Use the keys of the running ssh-agent.
	Agent bool `yaml:"agent"`
	// File with a private key. ~ is your home directory.
	KeyFile string `yaml:"keyFile"`
	// Passphrase of the private key.
	KeyPassphrase Secret `yaml:"keyPassphrase"`
	// Password for SSH, used if no key is accepted.
	Password Secret `yaml:"password"`
	// File with known host keys. Default: ~/.ssh/known_hosts.
	KnownHosts string `yaml:"knownHosts" default:"~/.ssh/known_hosts"`
	// Program to use instead of the built-in SSH client, for example [ssh, -J, jump] for a jump host.
	Command []string `yaml:"command"`
}

// Network is one IP network of the nodes.
type Network struct {
	// The network, for example 10.0.10.0/24. For unmanaged addresses without a common network, one of them with /32.
	CIDR netip.Prefix `yaml:"cidr" need:"yes"`
	// Default gateway. Only one network can have one.
	Gateway netip.Addr `yaml:"gateway"`
	// Bridge that has the address on every node. Without it, the port itself has the address.
	Bridge string `yaml:"bridge" form:"interface"`
	// VLAN tag on the port of each node, or on the bridge if that is VLAN-aware. 0 means untagged.
	VLAN int `yaml:"vlan" min:"0" max:"4094"`
	// MTU in bytes. The interfaces under the network get at least this MTU. Use 9000 only if the switch supports
	// it. Default: 1500.
	MTU int `yaml:"mtu" default:"1500" min:"576" max:"65520"`
	// Number of the corosync link that uses this network. Without it, corosync does not use the network. If no
	// network has a link, link 0 uses the management addresses.
	CorosyncLink *int `yaml:"corosyncLink" min:"0" max:"7"`
	// Priority of this corosync link. Corosync uses the working link with the highest priority.
	Priority int `yaml:"priority" min:"0" max:"255"`
	// Which Ceph traffic uses this network. Default: none.
	Ceph string `yaml:"ceph" default:"none" enum:"none,public,cluster,public+cluster"`
	// Use this network for live migrations.
	Migration bool `yaml:"migration"`
}

// Node is one machine with Proxmox VE.
type Node struct {
	// Host name. It cannot be changed after the node has joined.
	Name string `yaml:"name" need:"yes" form:"host"`
	// Address for the API and for SSH. Quorate writes it to /etc/hosts for this name.
	Management netip.Addr `yaml:"management" need:"yes"`
	// Linux bonds of the node, by their names: bond0, bond1 and so on. A network or a bridge uses one as its port.
	Bonds map[string]Bond `yaml:"bonds"`
	// Linux bridges of the node, by their names. List those that are VLAN-aware or only for guests. The bridge
	// of a network needs no entry otherwise.
	Bridges map[string]Bridge `yaml:"bridges"`
	// Addresses and ports of the node, by the name of the network.
	NICs map[string]NIC `yaml:"nics"`
	// Disks for Ceph OSDs.
	OSDs []OSD `yaml:"osds"`
	// Rack of the node in the CRUSH map, for pools with failureDomain: rack.
	Rack string `yaml:"rack" form:"word"`
	// Fingerprint of the SSH host key, SHA256:…. With it, Quorate does not ask at the first connection.
	HostKey string `yaml:"hostKey" form:"hostkey"`
	// SHA-256 fingerprint of the API certificate, AA:BB:…, for pin: fingerprint.
	Fingerprint string `yaml:"fingerprint" form:"certificate"`
	// Other addresses for the connection to this node, for example behind NAT.
	Endpoint Endpoint `yaml:"endpoint"`
}

// Endpoint is the address of a node that is behind NAT or a tunnel.
type Endpoint struct {
	// Address of the API as HOST:PORT.
	API string `yaml:"api" form:"endpoint"`
	// Address of SSH as HOST:PORT.
	SSH string `yaml:"ssh" form:"endpoint"`
}

// NIC is the connection of a node to a network.
type NIC struct {
	// IP address without the prefix length.
	Address netip.Addr `yaml:"address" need:"yes"`
	// Network card, bond, or a bridge that carries the VLAN of the network. If the network has a bridge, this
	// becomes its port.
	Port string `yaml:"port" form:"interface"`
	// You configure this address, for example in a routed mesh or with FRR. Quorate uses it for corosync and
	// Ceph, and changes no interface for it. It can be in another subnet that is routed to the network.
	Unmanaged bool `yaml:"unmanaged"`
}

// OSD is a disk, a partition, or several disks, for Ceph. Use exactly one of dev, byId and match.
type OSD struct {
	// Device name such as /dev/sdb or /dev/sda4. It can change at a reboot; byId does not change. For a logical
	// volume such as /dev/pve/ceph, plan shows the commands that create the OSD by hand.
	Dev string `yaml:"dev" form:"device"`
	// Name in /dev/disk/by-id/. That of a partition ends with -part and its number.
	ByID string `yaml:"byId" form:"disk"`
	// Select empty disks by their properties.
	Match *Match `yaml:"match"`
	// Number of OSDs on each disk, for fast NVMe disks. Not with db, and not for a partition. Default: 1.
	OSDsPerDevice int `yaml:"osdsPerDevice" min:"0" max:"16"`
	// Disk or partition for the RocksDB database of the OSD. Several OSDs can share it, unless it is a logical volume.
	DB string `yaml:"db" form:"device"`
	// Size of the database, at least 1G. Default: the Ceph option bluestore_block_db_size if the running cluster
	// has it, else a tenth of the OSD.
	DBSize Bytes `yaml:"dbSize"`
	// Device class, if it is not the one that Ceph detects: hdd, ssd or nvme.
	DeviceClass string `yaml:"deviceClass" form:"word"`
	// Encrypt the OSD with dm-crypt.
	Encrypted bool `yaml:"encrypted"`
	// Allow apply to erase the disk or partition, but not the device in db. The flag --allow-wipe is also needed.
	Wipe bool `yaml:"wipe"`
}

// Match is a selection of empty disks. A property that is not given matches every disk.
type Match struct {
	// Type of the disk, as Proxmox VE shows it.
	Type string `yaml:"type" enum:"hdd,ssd,nvme"`
	// Part of the model name. Upper and lower case are equal.
	Model string `yaml:"model"`
	// Smallest size of the disk.
	MinSize Bytes `yaml:"minSize"`
	// Largest size of the disk.
	MaxSize Bytes `yaml:"maxSize"`
	// Number of disks to use. If more disks match, Quorate takes the first ones in the order of their device
	// names.
	Count int `yaml:"count" need:"yes" min:"1" max:"64"`
}

// Corosync is the configuration of corosync, where it differs from the defaults of Proxmox VE.
type Corosync struct {
	// Token coefficient in milliseconds, for a new cluster. 0 keeps the default. Needs Proxmox VE 9.1.
	TokenCoefficient int `yaml:"tokenCoefficient" min:"0" max:"10000"`
	// IP address of a host with corosync-qnetd, which gives an additional vote. none: no quorum device.
	// Default: none.
	QDevice string `yaml:"qdevice" default:"none" form:"server"`
}
