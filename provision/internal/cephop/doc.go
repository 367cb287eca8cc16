// Package cephop reads and changes Ceph for the steps of provisioning.
//
// [Node] and [FindNode] find a member of the cluster that can answer for Ceph. [Read] and [Start] use the API of Proxmox VE on such a
// member. A [Shell] runs the program ceph there, for what the API cannot do.
package cephop
