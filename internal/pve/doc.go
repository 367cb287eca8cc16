// Package pve reads and changes Proxmox VE through its API, and reads the files of its cluster file system (pmxcfs) in /etc/pve.
//
// A Client sends requests to the nodes of one cluster. FromFiles reads /etc/pve, which also works when the API does not. Both
// return typed values. A value that Proxmox VE did not send is "not known", which differs from zero; see Int, Float and Bool.
//
// Objects reads and changes the objects of the configuration, such as storages and HA rules. It keeps the properties for which
// our types have no field. ParseSections reads the files in which Proxmox VE stores these objects.
//
// Tables translate the words of Proxmox VE to their meaning; see GuestStatus, GuestLock, TaskType, TaskResult and HAState. A word
// that its table lacks is called unlisted.
//
// Three terms describe whether a guest can start on another node:
//   - A Need is something that the guest requires of its node, such as a bridge, a storage or a PCI device.
//   - Questions list what has to be read from the nodes to check these needs.
//   - Offers are the answers: what each node has.
package pve
