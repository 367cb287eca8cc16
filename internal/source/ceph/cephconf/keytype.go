package cephconf

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
)

// A KeyType is the cipher of a key, by its name in Ceph.
type KeyType string

// The types of keys. AES is insecure (CVE-2025-30156).
const (
	AES     KeyType = "aes"
	AES256K KeyType = "aes256k"
)

// keyHeaderSize is the number of bytes before the secret in an encoded key. They hold the key's type, its time of creation and the length
// of the secret (CryptoKey::encode in Ceph).
const keyHeaderSize = 12

// TypeOf returns the type of a key as it is written in a keyring, or "" if the type is unknown.
func TypeOf(key string) KeyType {
	raw, err := base64.StdEncoding.DecodeString(key)
	if err != nil || len(raw) < keyHeaderSize {
		return ""
	}
	switch binary.LittleEndian.Uint16(raw) {
	case 1:
		return AES
	case 2:
		return AES256K
	}
	return ""
}

// AES256KReleases names the first releases for which HasAES256K is true.
const AES256KReleases = "19.2.6 or 20.2.4"

// HasAES256K reports whether a version of Ceph, such as 19.2.6-pve1, can use keys of the type AES256K. It returns false if the version
// cannot be parsed.
func HasAES256K(version string) bool {
	var major, minor, patch int
	if _, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch); err != nil {
		return false
	}
	first := []int{20, 2, 4}
	if major == 19 {
		first = []int{19, 2, 6}
	}
	return slices.Compare([]int{major, minor, patch}, first) >= 0
}
