package install

import (
	"path"
	"strings"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
)

// The files for mutual TLS between the Alertmanagers. systemd gives them to Alertmanager as credentials with the same base names.
const (
	peerConfigFile = pager.Dir + "/peers.yml"
	peerCAFile     = pager.Dir + "/peers-ca.pem"
	// PeerKeyFile has the certificate and the key with which an Alertmanager joins the others.
	PeerKeyFile = pager.Dir + "/peers-key.pem"
)

const peerTLSFlag = " --cluster.tls-config="

// peerConfig is the content of peerConfigFile. Alertmanager looks for the other files in the directory of this one. Without
// client_auth_type, it would accept each client. Without server_name, it would demand the peer's IP address in the certificate.
const peerConfig = pager.FileHeader + `tls_server_config:
  cert_file: peers-key.pem
  key_file: peers-key.pem
  client_ca_file: peers-ca.pem
  client_auth_type: RequireAndVerifyClientCert
  min_version: TLS13
tls_client_config:
  cert_file: peers-key.pem
  key_file: peers-key.pem
  ca_file: peers-ca.pem
  server_name: ` + secure.PeerName + "\n"

// usesPeerTLS reports whether the Alertmanagers use TLS among themselves. A single one opens no port for peers.
func (c Config) usesPeerTLS() bool { return c.PeerSecret != "" && len(c.Pagers) > 1 }

// peerTLSFiles returns the files for TLS between the Alertmanagers, or nil if they do not use it.
func (c Config) peerTLSFiles() ([]File, error) {
	if !c.usesPeerTLS() {
		return nil, nil
	}
	ca, keyPair, err := secure.PeerCertificates(c.PeerSecret)
	if err != nil {
		return nil, err
	}
	return []File{
		{peerConfigFile, "0644", []byte(peerConfig), pager.AlertmanagerUnit},
		{peerCAFile, "0644", ca, pager.AlertmanagerUnit},
		{PeerKeyFile, "0600", keyPair, pager.AlertmanagerUnit},
	}, nil
}

// peerTLSSettings returns the lines of Alertmanager's unit and its flag for TLS with its peers. Both are empty without TLS.
func (c Config) peerTLSSettings() (lines []string, flag string) {
	if !c.usesPeerTLS() {
		return nil, ""
	}
	for _, file := range []string{peerConfigFile, peerCAFile, PeerKeyFile} {
		lines = append(lines, "LoadCredential="+path.Base(file)+":"+file)
	}
	return lines, peerTLSFlag + "${CREDENTIALS_DIRECTORY}/" + path.Base(peerConfigFile)
}

// InstalledPeering reads from an installed unit of Alertmanager whether it has peers, and whether it uses TLS with them.
func InstalledPeering(unit string) (hasPeers, usesTLS bool) {
	return strings.Contains(unit, " --cluster.peer="), strings.Contains(unit, peerTLSFlag)
}
