package pve

import (
	"cmp"
	"context"
)

// ReadPackageVersion returns the version of a package of Proxmox VE on a node, or "" if it is not installed.
func ReadPackageVersion(ctx context.Context, api API, node, name string) (string, error) {
	packages, err := Read[[]Settings](ctx, api, NodePath(node, "apt/versions"))
	if err != nil {
		return "", err
	}
	for _, p := range packages {
		if p["Package"] == name && p["CurrentState"] == "Installed" {
			return cmp.Or(p["OldVersion"], p["Version"]), nil // OldVersion is the installed one; Version can be a pending update
		}
	}
	return "", nil
}

// ReadCephPackage is ReadPackageVersion for the package ceph.
func ReadCephPackage(ctx context.Context, api API, node string) (string, error) {
	return ReadPackageVersion(ctx, api, node, "ceph")
}
