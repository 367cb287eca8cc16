package exporter

import (
	"context"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
)

// CephKeyType returns the type of the key with which the exporter logs in to Ceph.
func CephKeyType(ctx context.Context, root *privsep.Client) (cephconf.KeyType, error) {
	access, err := call[ceph.Access](ctx, root, readCeph)
	return cephconf.TypeOf(access.Key), err
}
