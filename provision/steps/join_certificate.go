package steps

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// fingerprint returns the fingerprint of the certificate of a member, or "" if the join information has none.
func (o *Op) fingerprint(member string) (string, error) {
	type joinInfo struct {
		Nodes []struct {
			Name        string `json:"name"`
			Fingerprint string `json:"pve_fp"`
		} `json:"nodelist"`
	}
	info, err := read[joinInfo](o, member, "/cluster/config/join")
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

// certify creates the certificate of a new member if it is missing. A join creates it while pmxcfs takes over the files of the
// cluster, and can lose it. Without this certificate, no other node can join.
func (o *Op) certify(name string) error {
	made := false
	return o.wait("the certificate of "+name, joinLimit, func(o *Op) (bool, string, error) {
		// These tasks may be creating it.
		if err := o.tasks().Resume(o.ctx, []string{name}, o.report, "clustercreate", "clusterjoin"); err != nil {
			return false, "", err
		}
		uncertified, err := o.withoutCertificate(name) // the node itself sees its files first
		if err != nil {
			return false, "", err
		}
		if uncertified != name || made {
			return uncertified != name, "the certificate is missing", nil
		}
		o.report.Progress(name, "creating the certificate again, because it is missing after the join")
		err = o.run(name, nodes.MakeCertificate(name)...)
		made = err == nil
		return false, "the certificate was created", err
	})
}

// withoutCertificate returns the first member without a certificate, or "". Proxmox VE names it in the error of the join
// information.
func (o *Op) withoutCertificate(member string) (string, error) {
	_, err := o.fingerprint(member)
	if failed, ok := errors.AsType[*pve.Error](err); ok {
		_, path, _ := strings.Cut(failed.Text, "'/etc/pve/nodes/")
		if name, _, ok := strings.Cut(path, "/pve-ssl.pem' does not exist"); ok {
			return name, nil
		}
	}
	return "", err
}
