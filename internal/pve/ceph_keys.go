package pve

import "github.com/quorate/quorate/internal/source/ceph/cephconf"

// IsKeyTypeCheck reports whether a health check of Ceph only says that keys of the type aes are used or allowed. Ceph raises these
// checks from 19.2.6 and 20.2.4 on, until an administrator has changed the keys. They say nothing about data or daemons, although two of
// them are errors, so no operation depends on them. Proxmox VE ignores the same six when it restarts daemons (PVE::Ceph::Services).
func IsKeyTypeCheck(code string) bool {
	switch code {
	case "AUTH_INSECURE_CLIENT_KEY_TYPE",
		"AUTH_INSECURE_KEYS_ALLOWED",
		"AUTH_INSECURE_KEYS_CREATABLE",
		"AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE",
		"AUTH_INSECURE_SERVICE_KEY_TYPE",
		"AUTH_INSECURE_SERVICE_TICKETS":
		return true
	}
	return false
}

// StatusWithoutKeyTypes returns the status that Ceph would have without the checks of IsKeyTypeCheck.
func (s CephStatus) StatusWithoutKeyTypes() string {
	keyTypes := false
	status := "HEALTH_OK"
	for code, check := range s.Health.Checks {
		switch {
		case check.Muted.V:
		case IsKeyTypeCheck(code):
			keyTypes = true
		case check.Severity != "HEALTH_WARN":
			status = "HEALTH_ERR"
		case status == "HEALTH_OK":
			status = "HEALTH_WARN"
		}
	}
	if !keyTypes {
		return s.Health.Status
	}
	return status
}

// AllowsKeys reports whether the monitors list a type of keys as allowed. Those before 19.2.6 and 20.2.4 have no such list.
func (s CephStatus) AllowsKeys(keyType cephconf.KeyType) bool {
	for _, cipher := range s.MonMap.Ciphers {
		if cipher.Name == keyType {
			return true
		}
	}
	return false
}
