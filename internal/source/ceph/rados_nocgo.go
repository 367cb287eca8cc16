//go:build !cgo

package ceph

func dialRados(Access) (conn, error) {
	return nil, newError(ErrNotBuilt, nil, "this program was built without Ceph support: use the Debian package")
}
