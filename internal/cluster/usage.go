package cluster

import "github.com/quorate/quorate/internal/pve"

// Usage returns a size and its used bytes. If either is unknown, it returns 0 for both, because a size of 0 is neither shown nor judged.
func Usage(size, used pve.Int) (sizeBytes, usedBytes int64) {
	if !size.Known || !used.Known {
		return 0, 0
	}
	return size.V, used.V
}

// WithUsage returns a copy of the storage with its size and used bytes set.
func (v Storage) WithUsage(size, used pve.Int) Storage {
	v.Size, v.Used = Usage(size, used)
	v.usageUnknown = !size.Known || !used.Known
	return v
}

// UnknownMemory says which value is missing to decide whether guests fit on nodes. It returns "" if none is.
func UnknownMemory(guests []pve.Guest, nodes ...Node) string {
	for _, g := range guests {
		if g.IsOn() && g.MemoryNeeded() == 0 {
			return "the memory of " + g.String() + " is not known"
		}
	}
	for _, n := range nodes {
		if n.Memory == 0 {
			return "the free memory of " + n.Name + " is not known"
		}
	}
	return ""
}
