package remote

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

const lastResort = "; the last resort is a fingerprint, which stops working when the certificate is renewed: " +
	"compare it with `pvenode cert info` on the node, and add --pve.fingerprint=FP"

func TestTheAdviceForARefusedCertificate(t *testing.T) {
	t.Parallel()
	cluster := sign(t, caTemplate("Proxmox Virtual Environment", "PVE Cluster Manager CA"), nil)
	otherCluster := sign(t, caTemplate("Proxmox Virtual Environment", "PVE Cluster Manager CA"), nil)
	company := sign(t, caTemplate("Company CA"), nil)
	public := sign(t, caTemplate("Public Root"), nil)
	acme := sign(t, caTemplate("Public Intermediate"), public)
	oldTemplate := caTemplate("Old CA")
	oldTemplate.NotAfter = newYear(2021)
	old := sign(t, oldTemplate, nil)

	node := func(host string, ca *tls.Certificate, names ...string) server {
		return server{url: host, certificate: sign(t, serverTemplate(names...), ca)}
	}
	dated := func(ca *tls.Certificate, from, until int) server {
		template := serverTemplate("pve1")
		template.NotBefore = newYear(from)
		template.NotAfter = newYear(until)
		return server{url: "pve1", certificate: sign(t, template, ca)}
	}
	ownPVE1, ownPVE2 := node("pve1", cluster, "pve1"), node("pve2", cluster, "pve2")
	acmePVE1, acmePVE2 := node("pve1", acme, "pve1"), node("pve2", acme, "pve2")

	pinned := withCAFile(pemOf(cluster))
	pinned.Fingerprints = [][32]byte{{1}, sha256.Sum256(acmePVE2.certificate.Leaf.Raw)}

	const (
		notInSystem = "the certificate is not trusted: its CA is not among the system's CAs"
		notInFile   = "the certificate is not trusted: its CA is not in the file of --pve.ca-file"
		otherName   = "the certificate is not trusted: it is not valid for the host in the URL"
		copyCA      = "copy /etc/pve/pve-root-ca.pem from the node, and set --pve.ca-file to the copy"
		leaveOut    = "leave out --pve.ca-file, because the system's CAs accept the issuer"
		addPublic   = `other URLs need the file of --pve.ca-file, so add the system's CA "Public Root" to it`
		useName     = "use the name of the certificate, if it leads to the same node: --pve.url="
		repairFile  = "make it a readable copy of /etc/pve/pve-root-ca.pem from a node; for certificates of a public CA, leave out --pve.ca-file"
	)
	for _, tt := range []struct {
		name          string
		trusted       pve.TLSConfig
		servers       []server // the first is refused
		cause, repair string
	}{
		{"of Proxmox VE, no file", pve.TLSConfig{}, []server{ownPVE1, ownPVE2}, notInSystem, copyCA + lastResort},
		{"of Proxmox VE, an empty file", withCAFile([]byte{}), []server{ownPVE1}, notInSystem, copyCA + lastResort},
		{"of Proxmox VE, the file of another cluster", withCAFile(pemOf(otherCluster)), []server{ownPVE1, ownPVE2}, notInFile,
			"copy /etc/pve/pve-root-ca.pem from the node to the file of --pve.ca-file" + lastResort},
		{"of Proxmox VE, the file is a node's certificate", withCAFile(pemOf(ownPVE2.certificate)), []server{ownPVE1, ownPVE2}, notInFile,
			"add /etc/pve/pve-root-ca.pem from the node to the file of --pve.ca-file" + lastResort},
		{"of a second standalone host", withCAFile(pemOf(cluster)), []server{node("beta", otherCluster, "beta"), ownPVE2}, notInFile,
			"the file has the CA of other URLs: a standalone host or another cluster needs its own exporter, with its own token and its own " +
				"label cluster; on a node of this cluster, run `pvecm updatecerts --force && systemctl restart pveproxy`" + lastResort},
		{"of Proxmox VE, no file and another name", pve.TLSConfig{}, []server{node("192.0.2.1", cluster, "localhost", "pve1", "pve1.lan")},
			notInSystem + ", and it is not valid for the host in the URL", copyCA + "; " + useName + "https://pve1.lan:8006" + lastResort},

		{"ACME with the cluster's CA file", withCAFile(pemOf(cluster)), []server{acmePVE1, acmePVE2}, notInFile, leaveOut},
		{"ACME with the file and a short name", withCAFile(pemOf(cluster)), []server{node("pve1:443", acme, "pve1.example.org")},
			notInFile + ", and it is not valid for the host in the URL", leaveOut + "; " + useName + "https://pve1.example.org:443"},
		{"ACME with a short name", pve.TLSConfig{}, []server{node("pve1", acme, "pve1.example.org")}, otherName, useName + "https://pve1.example.org:8006"},
		{"ACME, pinned and renewed", pinned, []server{acmePVE1, acmePVE2}, notInFile, leaveOut},

		{"only this node has ACME", withCAFile(pemOf(cluster)), []server{acmePVE1, ownPVE2}, notInFile, addPublic},
		{"only this node has ACME, and the file is wrong", withCAFile(pemOf(company)), []server{acmePVE1, ownPVE2}, notInFile, addPublic},
		{"only the other node has ACME", pve.TLSConfig{}, []server{ownPVE1, node("pve2", acme, "pve2.example.org")}, notInSystem,
			copyCA + "; if other nodes have certificates of a public CA, add that CA to the file" + lastResort},

		{"of a company", pve.TLSConfig{}, []server{node("pve1", company, "pve1")}, notInSystem,
			`copy the certificate of the CA "Company CA", and set --pve.ca-file to the copy` + lastResort},
		{"only this node has one of a company", withCAFile(pemOf(cluster)), []server{node("pve1", company, "pve1"), ownPVE2}, notInFile,
			`add the certificate of the CA "Company CA" to the file of --pve.ca-file` + lastResort},
		{"for several nodes", withCAFile(pemOf(company)), []server{node("192.0.2.1", company, "a.lan", "b.lan")}, otherName,
			"in the URL, use the name of the certificate that leads to the same node: a.lan, b.lan" + lastResort},
		{"without names", withCAFile(pemOf(company)), []server{node("pve1", company)}, otherName,
			"install a certificate that has the node's name as a subject alternative name" + lastResort},

		{"of Proxmox VE, expired", withCAFile(pemOf(cluster)), []server{dated(cluster, 2020, 2022)},
			"the certificate is not trusted: it has expired on 2022-01-01",
			"on the node, renew it with `pvecm updatecerts --force && systemctl restart pveproxy`" + lastResort},
		{"ACME, expired", pve.TLSConfig{}, []server{dated(acme, 2020, 2022)}, "the certificate is not trusted: it has expired on 2022-01-01",
			"renew it; with ACME, run `pvenode acme cert renew` on the node"},
		{"not yet valid", pve.TLSConfig{}, []server{dated(acme, 2098, 2099)},
			"the certificate is not trusted: it is valid only from 2098-01-01 00:00:00 UTC", "check the clocks of this machine and of the node"},
		{"its CA has expired", withCAFile(pemOf(old)), []server{dated(old, 2020, 2022)},
			"the certificate is not trusted: its chain is not valid (x509: certificate has expired or is not yet valid: " +
				"current time 2022-01-01T00:00:00Z is after 2021-01-01T00:00:00Z), and it has expired on 2022-01-01",
			"check the clock of this machine, or replace the certificate that is not valid, on the node or in the file of --pve.ca-file; " +
				"renew it; with ACME, run `pvenode acme cert renew` on the node" + lastResort},

		{"the file is the token", withCAFile([]byte("monitor@pve!quorate=secret")), []server{ownPVE1},
			"the file of --pve.ca-file cannot be used: it has no PEM certificate", repairFile},
		{"the file cannot be read", pve.TLSConfig{ReadTrusted: func(context.Context) (pve.Trusted, error) { return pve.Trusted{}, fs.ErrPermission }},
			[]server{ownPVE1}, "the file of --pve.ca-file cannot be used: permission denied", repairFile},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := connect(t, tt.trusted, tt.servers...)
			c.trust.system = poolOf([]*x509.Certificate{public.Leaf})

			f := cmp.Or(c.Views()[0].Failure(), &Failure{})
			if repair := withoutFingerprints(f.Repair()); f.Cause != tt.cause || repair != tt.repair {
				t.Errorf("got:\n%s\n%s\nwant:\n%s\n%s", f.Cause, repair, tt.cause, tt.repair)
			}
		})
	}

	t.Run("a file with both CAs serves both kinds of nodes", func(t *testing.T) {
		for _, v := range connect(t, withCAFile(pemOf(cluster, public)), acmePVE1, ownPVE2).Views() {
			if v.Err != nil {
				t.Error(v.Err)
			}
		}
	})
}

func TestTheHostForAURLComesFromTheCertificate(t *testing.T) {
	for _, tt := range []struct {
		host, names string
		ofProxmox   bool
		want        string
	}{
		{"pve2", "pve1.example.org pve2.example.org", false, "pve2.example.org"},
		{"PVE2.lan", "example.org *.example.org", false, "pve2.example.org"},
		{"192.0.2.1", "example.org *.example.org", false, "NODE.example.org"},
		{"2001:db8::1", "pve1.example.org", false, "pve1.example.org"},
		{"192.0.2.1", "pve1.example.org pve2.example.org", false, "pve1.example.org pve2.example.org"},
		{"pve1", "2001:db8::1", false, "2001:db8::1"},
		{"proxmox", "localhost 127.0.0.1 ::1 192.0.2.1 pve1 pve1.local", true, "192.0.2.1"},
		{"192.0.2.9", "localhost 127.0.0.1 ::1 192.0.2.1 pve1 pve1.local", true, "pve1.local"},
		{"pve1", "pve1.$(id).org a;b *.", false, ""},
	} {
		leaf := serverTemplate(strings.Fields(tt.names)...)
		if tt.ofProxmox {
			leaf.Issuer.Organization = []string{"PVE Cluster Manager CA"}
		}

		if got := hostsFor(&leaf, tt.host); !slices.Equal(got, strings.Fields(tt.want)) {
			t.Errorf("for %s and the names %s: got %q, want %q", tt.host, tt.names, got, tt.want)
		}
	}
}
