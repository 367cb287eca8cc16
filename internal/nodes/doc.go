// Package nodes gives operators access to the nodes of a cluster, and changes them.
//
// A Set has two ways to each node: the API of Proxmox VE, and a Shell that runs commands as root. Fleet is the Set of real
// nodes: it connects by HTTPS and SSH, checks host keys and certificates, and keeps the connections until Close. Other Sets
// wrap it: ReadOnly refuses changes, Limited limits the time of each call, Cached keeps slow replies, and Lock.Guard allows
// changes only while this process holds the lock of the cluster.
//
// TakeInventory reads everything that a plan needs. Functions for the commands on a node return a Command.
//
// The exporter does not import this package.
package nodes
