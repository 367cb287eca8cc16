package collector

// A block allocates values in groups. A scrape needs three small ones for each of many thousand series, and frees them together.
type block[T any] struct {
	free []T
	size int // of the last group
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
