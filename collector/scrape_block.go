package collector

// A block allocates values in batches, to reduce the number of allocations. A scrape needs up to three small values for each of many
// thousand series, and they all become garbage at the same time.
type block[T any] struct {
	free []T
	size int // length of the last batch
}

const maxBlockSize = 128

// next returns a new zero value.
func (b *block[T]) next() *T {
	if len(b.free) == 0 {
		b.size = min(2*b.size+1, maxBlockSize)
		b.free = make([]T, b.size)
	}
	v := &b.free[0]
	b.free = b.free[1:]
	return v
}
