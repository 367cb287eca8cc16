package pvesim

import (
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
