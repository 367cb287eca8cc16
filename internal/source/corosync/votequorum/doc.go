// Package votequorum forecasts whether corosync keeps quorum when nodes fail. It follows the functions are_we_quorate and
// calculate_quorum of corosync, and the algorithms of corosync-qnetd.
//
// The input is Votes, which come from a snapshot of corosync, or from the output of `pvecm status` (Status) and corosync-cmapctl
// (Settings). Votes.Without returns the Outcome of the loss of some nodes. The device is the quorum device, and its server is the
// machine that runs corosync-qnetd.
//
// A forecast starts from the numbers of the running corosync, not from corosync.conf. So this package needs no code for the settings that
// only change these numbers: last_man_standing, allow_downscale, expected_votes and `pvecm expected`.
//
// The package does no I/O, starts no goroutines and needs no library of corosync.
package votequorum
