package op

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// Fingerprint returns the fingerprint of the certificate of a member, or "" if the join information has none.
func (o *Op) Fingerprint(member string) (string, error) {
	type joinInfo struct {
		Nodes []struct {
			Name        string `json:"name"`
			Fingerprint string `json:"pve_fp"`
		} `json:"nodelist"`
	}
	info, err := Read[joinInfo](o, member, "/cluster/config/join")
	if err != nil {
		return "", err
	}
	for _, n := range info.Nodes {
		if n.Name == member {
			return n.Fingerprint, nil
		}
	}
	return "", nil
}

// MemberWithoutCertificate returns the first member that has no API certificate, or "". It asks member for the join information. If a
// certificate is missing, this request fails, and the error names the path /etc/pve/nodes/NODE/pve-ssl.pem.
func (o *Op) MemberWithoutCertificate(member string) (string, error) {
	_, err := o.Fingerprint(member)
	if failed, ok := errors.AsType[*pve.Error](err); ok {
		_, path, _ := strings.Cut(failed.Text, "'/etc/pve/nodes/")
		if name, _, ok := strings.Cut(path, "/pve-ssl.pem' does not exist"); ok {
			return name, nil
		}
	}
	return "", err
}
