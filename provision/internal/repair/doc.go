// Package repair has the jobs that change the hardware of a running cluster: [OSDReplacement] for `quorate osd replace`,
// [NodeAddition] for `quorate node add`, and [NodeRemoval] for `quorate node remove`.
//
// A job belongs to one command. It returns steps for the engine, and remembers what their plan has shown. The engine plans several
// steps at the same time, so a mutex protects this memory. What a second run needs is in a record in /etc/pve.
//
// The jobs for nodes also use steps of the packages build and setup.
package repair
