// Package secure makes the certificates and passwords of `quorate setup --secure`, and names their files.
//
// The cluster has a CA of its own for this. The key of the Proxmox VE API would serve too, but then the process of the exporter that
// talks to the network would hold it.
package secure

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/textfile"
)

// The files of the whole cluster. Only root can read them.
const (
	SecretsFile  = "/etc/pve/priv/quorate-secure.json"
	PasswordFile = "/etc/pve/priv/quorate-password" // of User; people may change it
)

// The files of a node. They are not in /etc/pve, because the exporter must also start if that is not mounted.
const (
	Dir         = "/etc/quorate/secure"
	WebConfig   = Dir + "/web.yml"
	CAFile      = Dir + "/ca.pem"
	keyPairFile = Dir + "/exporter.pem"
	LoginFile   = Dir + "/login"     // has Secrets.Login
	CurlConfig  = Dir + "/curl.conf" // has the login and the CA
)

const (
	// User is the login for people and for Grafana.
	User = "admin"
	// ServerName is in the certificate of each node. Programs verify this name, so a new address does not stop the monitoring.
	ServerName = "quorate-exporter"
	// Flag makes an exporter use the files.
	Flag = "--web.config.file=" + WebConfig
)

// Secrets is the content of SecretsFile.
type Secrets struct {
	Version int    `json:"version"`
	CA      string `json:"ca"`    // certificate, as PEM
	CAKey   string `json:"caKey"` // as PEM
	// Login is the password with which the pagers, the exporters and the commands log in. It does not change with that of User.
	Login string `json:"login"`
}

// NewSecrets returns the secrets for a cluster that has none.
func NewSecrets(cluster string, now time.Time) (Secrets, error) {
	cert, key, err := newCA(cluster, now)
	return Secrets{Version: 1, CA: string(cert), CAKey: string(key), Login: NewPassword() + NewPassword()}, err
}

// NewPassword returns a password with 130 random bits.
func NewPassword() string { return strings.ToLower(rand.Text()) }

// ParseSecrets reads SecretsFile.
func ParseSecrets(text string) (s Secrets, err error) {
	// The errors of the libraries can quote a secret.
	if json.Unmarshal([]byte(text), &s) != nil || s.Version != 1 || s.Login == "" {
		return s, errors.New(SecretsFile + " is damaged, or is of a newer version")
	}
	if _, _, err := s.authority(); err != nil {
		return s, errors.New(SecretsFile + " has no valid certificate and key")
	}
	return s, nil
}

// Text returns the content of SecretsFile.
func (s Secrets) Text() []byte {
	text, _ := json.MarshalIndent(s, "", "  ") // there are only texts and a number
	return append(text, '\n')
}

const (
	shortestPassword = 12
	longestPassword  = 72 // bytes; the limit of bcrypt
)

// ParsePassword reads PasswordFile.
func ParsePassword(data []byte) (string, error) {
	text := strings.TrimRight(textfile.Decode(data), "\n")
	if len(text) < shortestPassword || len(text) > longestPassword || strings.Contains(text, "\n") {
		return "", fmt.Errorf("%s must have one line with a password of %d to %d bytes", PasswordFile, shortestPassword, longestPassword)
	}
	return text, nil
}

// A Node is what a certificate says about its owner.
type Node struct {
	Name string
	Addr netip.Addr // may be invalid
}

// A File belongs on a node.
type File struct {
	Path, Mode string
	Data       []byte
}

// Paths returns the files of a node.
func Paths() []string { return []string{CAFile, LoginFile, CurlConfig, keyPairFile, WebConfig} }

// Files returns new files for a node. password is that of User.
func (s Secrets) Files(n Node, password string, now time.Time) ([]File, error) {
	pair, err := s.issue(n, now)
	if err != nil {
		return nil, fmt.Errorf("make the certificate of %s: %w", n.Name, err)
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	if err != nil {
		return nil, fmt.Errorf("hash the password: %w", err)
	}
	return append(s.commonFiles(), File{keyPairFile, "0600", pair}, File{WebConfig, "0600", webConfig(string(hash))}), nil
}

// commonFiles are the same on all nodes.
func (s Secrets) commonFiles() []File {
	curl := fmt.Sprintf("user = \"%s:%s\"\ncacert = %q\n", PagerUser, s.Login, CAFile)
	return []File{{CAFile, "0644", []byte(s.CA)}, {LoginFile, "0600", []byte(s.Login)}, {CurlConfig, "0600", []byte(curl)}}
}

// webConfig has no line for the login of programs, because the exporter adds it.
func webConfig(hash string) []byte {
	return fmt.Appendf(nil, "# Written by `quorate setup --secure`, which overwrites your changes.\n"+
		"tls_server_config:\n  cert_file: %[1]s\n  key_file: %[1]s\nbasic_auth_users:\n  %s: %q\n", keyPairFile, User, hash)
}

// Current reports whether the files of a node, by path, are as Files would make them. Keys and hashes differ each time, so it
// checks what they mean.
func (s Secrets) Current(have map[string]string, n Node, password string, now time.Time) bool {
	for _, f := range s.commonFiles() {
		if have[f.Path] != string(f.Data) {
			return false
		}
	}
	var config struct {
		Users map[string]string `yaml:"basic_auth_users"`
	}
	if yaml.Unmarshal([]byte(have[WebConfig]), &config) != nil {
		return false
	}
	hash := config.Users[User]
	return bytes.Equal([]byte(have[WebConfig]), webConfig(hash)) &&
		bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) == nil &&
		s.isValidFor([]byte(have[keyPairFile]), n, now)
}
