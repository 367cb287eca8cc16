// Package cephop reads and changes Ceph for the steps of provisioning.
//
// [Node] and [FindNode] find a member of the cluster through which Ceph can be read. [Read] and [Start] use the API of Proxmox VE on that
// member. A [Shell] runs the program ceph there, for what the API cannot do.
package cephop
