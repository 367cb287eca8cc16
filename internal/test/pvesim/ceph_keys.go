package pvesim

import (
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
)

// The types of Ceph's keys.
const (
	oldCipher = "aes"
	newCipher = "aes256k"
)

// keyChecks are the severities of the checks that a cluster raises after the update to Ceph 19.2.6 or 20.2.4.
func keyChecks() map[string]string {
	return map[string]string{
		"AUTH_INSECURE_CLIENT_KEY_TYPE":           "HEALTH_WARN",
		"AUTH_INSECURE_KEYS_ALLOWED":              "HEALTH_WARN",
		"AUTH_INSECURE_KEYS_CREATABLE":            "HEALTH_WARN",
		"AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE": "HEALTH_WARN",
		"AUTH_INSECURE_SERVICE_KEY_TYPE":          "HEALTH_ERR",
		"AUTH_INSECURE_SERVICE_TICKETS":           "HEALTH_ERR",
	}
}

// UpdateCephMonitors updates the monitors to a release that has keys of the type aes256k. They allow both types, still create keys of
// the old type, and raise all six health checks about that.
func (c *Cluster) UpdateCephMonitors() error {
	return c.attempt(func() { c.ceph.ciphers = []string{oldCipher, newCipher} })
}

// withKeyChecks adds the checks about key types to a health. It also returns the severity of each check.
func (s *cephState) withKeyChecks(status string, checks map[string]string) (overall string, messages, severities map[string]string) {
	messages = map[string]string{}
	maps.Copy(messages, checks)
	severities = map[string]string{}
	for code := range checks {
		severities[code] = status
	}
	if !slices.Contains(s.ciphers, oldCipher) {
		return status, messages, severities
	}
	for code, severity := range keyChecks() {
		messages[code] = "insecure key types"
		severities[code] = severity
	}
	return "HEALTH_ERR", messages, severities
}

// UpdateCephPackages installs Ceph 19.2.6 on node i, and its daemons report that version.
func (c *Cluster) UpdateCephPackages(i int) {
	c.SetPackage(i, "ceph", "19.2.6-pve1")
	c.SetPackage(i, "librados2", "19.2.6-pve1")
}

// SetPackage sets the installed version of a package on node i.
func (c *Cluster) SetPackage(i int, name, version string) {
	c.update(func() { c.node(i).installed[name] = version })
}

// cipherNumber is the number of a type in keys and in the map of the monitors.
func cipherNumber(cipher string) byte { return choose[byte](cipher == newCipher, 2, 1) }

// allowedCiphers is that part of `ceph mon dump`.
func (s *cephState) allowedCiphers() obj {
	if s.ciphers == nil {
		return obj{}
	}
	return obj{"auth_allowed_ciphers": rows(s.ciphers, func(name string) obj { return obj{"name": name, "value": cipherNumber(name)} })}
}

// newCephKey returns a key: its type, the time of its creation, the length of the secret, and the secret.
func (c *Cluster) newCephKey(cipher string) string {
	random := sha512.Sum512([]byte(c.newUUID()))
	size := choose[byte](cipher == newCipher, 32, 16)
	return base64.StdEncoding.EncodeToString(slices.Concat([]byte{cipherNumber(cipher), 0}, random[:8], []byte{size, 0}, random[8:8+size]))
}

// cephAuthRotate replaces the key of a client.
func cephAuthRotate(s *shell) string {
	cipher, name := s.args[1], s.args[2]
	refuseIf(!slices.Contains(s.c.ceph.ciphers, cipher), 22, "Error EINVAL: invalid command")
	client, known := s.c.ceph.clients[name]
	refuseIf(!known, 2, "Error ENOENT: entity does not exist")
	client.key = s.c.newCephKey(cipher)
	s.c.ceph.clients[name] = client
	return fmt.Sprintf("[%s]\n\tkey = %s\n", name, client.key)
}

// cephAuthCreate gives a new client a key of the old type, which an updated cluster still prefers.
func cephAuthCreate(s *shell) string {
	name, caps := s.args[1], s.words[4:]
	if _, known := s.c.ceph.clients[name]; !known && len(caps) > 0 {
		s.c.ceph.clients[name] = cephClient{s.c.newCephKey(oldCipher), caps}
	}
	return cephAuth(s)
}
