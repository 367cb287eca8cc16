// Package bootreason says why a node booted. It does not guess: without a journal line that shows the reason, the reason is Unknown.
//
// The input of Explain is the last journal entries of the previous boot, and the first ones of the current boot, which show the panics
// and hardware errors that the firmware has saved. The output is a Reason, which quotes the journal. Its Summary has no text from
// the journal, so it can be used in metrics.
//
// The evidence is the entry that shows how the boot ended. A Sign is a fault that was logged shortly before the end, such as a lost
// network link. It may or may not be the cause.
//
// The package does no I/O and starts no goroutines.
package bootreason
