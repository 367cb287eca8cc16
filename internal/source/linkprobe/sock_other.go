//go:build !linux

package linkprobe

import (
	"errors"
	"net/netip"
	"os"
	"time"
)

// Nodes run Linux. On other systems, the program only operates clusters.

func newSocket(sockKind, bool) (*os.File, error) { return nil, errors.ErrUnsupported }

func setUp(*os.File, sockKind, netip.AddrPort, netip.AddrPort) error { return errors.ErrUnsupported }

func receiveTime([]byte) time.Time { return time.Time{} }

func (*sock) unfragmentedMTU(bool) (int, error) { return 0, errors.ErrUnsupported }
