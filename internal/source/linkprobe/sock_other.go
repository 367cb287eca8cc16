//go:build !linux

package linkprobe

import (
	"errors"
	"net/netip"
	"os"
	"time"
)

// These stubs let the program build on other systems than Linux. There it only operates remote clusters, and never probes links.

func newSocket(sockKind, bool) (*os.File, error) { return nil, errors.ErrUnsupported }

func setUp(*os.File, sockKind, netip.AddrPort, netip.AddrPort) error { return errors.ErrUnsupported }

func receiveTime([]byte) time.Time { return time.Time{} }

func (*sock) unfragmentedMTU(bool) (int, error) { return 0, errors.ErrUnsupported }
