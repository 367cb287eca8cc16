// Package nodes gives the commands of quorate access to the nodes of a cluster, to read and to change them.
//
// A Set has two ways to reach each node: the API of Proxmox VE, and a Shell that runs commands as root. Fleet is the Set of real nodes: it
// connects by HTTPS and SSH, checks host keys and certificates, and keeps the connections until Close. Other Sets wrap it: ReadOnly refuses
// changes, Limited limits the time of each call, Cached keeps slow replies, and Lock.Guard allows changes only while this process holds the
// lock of the cluster.
//
// TakeInventory reads everything that a provisioning plan needs. A function that returns a Command only builds it: Run or a Shell runs it.
//
// "The cluster file" is the user's YAML file that describes the cluster. Names such as ReplaceClusterFile refer to files in /etc/pve, the
// mount point of the cluster file system (pmxcfs). "A run" is one execution of a quorate command.
//
// The exporter does not import this package.
package nodes
