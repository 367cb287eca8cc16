// Package simdemo runs the simulated demo: a chaos.Demo in real time, with its pages on loopback. It needs neither root nor C libraries, and
// works on Linux and macOS.
//
// One process has the cluster (Serve). Commands reach it through a socket in a directory that only its user can open (Dir, Client).
package simdemo

// Note says in one line what the demo simulates.
const Note = "the cluster is simulated; Quorate's collectors, rules, pages and messages are real"
