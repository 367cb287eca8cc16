// Package repair has the jobs that change the hardware of a running cluster: [OSDReplacement] for `quorate osd replace`, [NodeAddition] for
// `quorate node add`, and [NodeRemoval] for `quorate node remove`. The jobs for nodes also use steps of the packages build and setup.
//
// A job belongs to one command. It returns steps for the engine, and remembers the decisions of its first plan, so that the run does what
// the user has confirmed. The engine plans several steps at the same time, so a mutex protects these decisions.
//
// A "record" is a JSON file in /etc/pve/priv with the facts that a job destroys but still needs, also in a second run after an
// interruption. A "view" is the state of the cluster together with the record, read once for all steps of a plan. To "drain" an OSD is to
// mark it out and wait until Ceph has moved its data. A "dead" node is offline, still known to the cluster, and was not switched off by the
// job. The "old system" is the installation on a node that is removed or was installed again.
package repair
