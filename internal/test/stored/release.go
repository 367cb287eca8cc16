package stored

// The last release. The labs upgrade from it, and the benchmark compares with it.
const (
	LastVersion = "0.15.0"
	LastCommit  = "8f85599b"
)
