package copies

import (
	"fmt"
	"strconv"

	"github.com/quorate/quorate/internal/source/ceph"
)

// neededCopies returns how many copies or chunks a placement group of the pool needs. It needs enough to accept writes (min_size), and
// enough to lose no data if one more OSD fails.
func (c Cluster) neededCopies(p ceph.Pool) (int, error) {
	if p.Type != ceph.ErasureCoded {
		return max(p.MinSize, 2), nil
	}
	dataChunks, err := strconv.Atoi(c.Profiles[p.Profile]["k"])
	if err != nil || dataChunks < 1 {
		return 0, fmt.Errorf("the erasure code %q of pool %s is not known", p.Profile, p.Name)
	}
	return max(p.MinSize, dataChunks+1), nil
}
