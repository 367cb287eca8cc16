package secure

import (
	"crypto/sha256"
	"encoding/hex"
)

// AuthkeyPath is the file with corosync's shared key. All nodes of a cluster have the same key, and only root can read it.
const AuthkeyPath = "/etc/corosync/authkey"

// PagerUser is the user with which the Prometheus of the pager logs in to exporters that require a login.
const PagerUser = "quorate-pager"

// PagerPassword derives the password of PagerUser from the SHA-256 sum of the authkey, in hexadecimal. All nodes can
// calculate it, so the user need not set one.
func PagerPassword(authkeySum string) string {
	sum := sha256.Sum256([]byte("quorate pager login v1 " + authkeySum))
	return hex.EncodeToString(sum[:])
}
