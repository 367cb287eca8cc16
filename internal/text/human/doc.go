// Package human writes numbers, sizes, durations and times for people, and reads the durations and times that people type.
// The parsers accept each form that the other functions write.
package human
