// Package normal says what is normal in a cluster: the limit of each measured value, and the states that the user has excused.
//
// It has the default limits, and the part of the user's alerts file that the exporter applies. The package alertconfig reads that file.
// The verdict and the metrics for the core ask the same [Settings], so they agree. The package does no I/O.
package normal
