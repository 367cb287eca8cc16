package pve

import (
	"crypto/x509"
	"slices"
)

// RenewCommand renews a certificate that the CA of the cluster has issued. It runs on the node of that certificate.
const RenewCommand = "pvecm updatecerts --force && systemctl restart pveproxy"

// IsFromClusterCA reports whether the issuer of a certificate has the name that Proxmox VE gives the CA of each cluster. It does not verify
// the signature.
func IsFromClusterCA(c *x509.Certificate) bool {
	return slices.Contains(c.Issuer.Organization, "PVE Cluster Manager CA")
}
