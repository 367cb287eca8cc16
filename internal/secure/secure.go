// Package secure makes the certificates and passwords of `quorate setup --secure`, and names their files.
//
// The cluster gets a separate CA for this. The certificate of the Proxmox VE API would work too, but then the exporter's
// network-facing process would hold the private key of that API.
package secure

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
)

// The files of the whole cluster. Only root can read them.
const (
	SecretsFile  = "/etc/pve/priv/quorate-secure.json"
	PasswordFile = "/etc/pve/priv/quorate-password" // the password of User; people may change it
)

// The files of a node. They are not in /etc/pve, because the exporter must also start if that is not mounted.
const (
	Dir         = "/etc/quorate/secure"
	WebConfig   = Dir + "/web.yml"
	CAFile      = Dir + "/ca.pem"
	KeyPairFile = Dir + "/exporter.pem"
	LoginFile   = Dir + "/login"     // has Secrets.Login
	CurlConfig  = Dir + "/curl.conf" // has the login and the CA
)

const (
	// User is the login for people and for Grafana.
	User = "admin"
	// ServerName is in the certificate of each node. Programs verify this name, so a new node or address needs no new CA for them.
	ServerName = "quorate-exporter"
	// Flag makes an exporter use the files.
	Flag = "--web.config.file=" + WebConfig
)

// Secrets is the content of SecretsFile.
type Secrets struct {
	Version int    `json:"version"`
	CA      string `json:"ca"`    // certificate, as PEM
	CAKey   string `json:"caKey"` // as PEM
	// OldCAs has the certificates of earlier CAs, as PEM. They are trusted until all nodes have a certificate from the current CA.
	OldCAs string `json:"oldCAs,omitempty"`
	// Login is the password with which the pagers, the exporters and the commands log in. A new password for User does not change it.
	Login string `json:"login"`
}

// NewSecrets returns the secrets for a cluster that has none. The CA covers only these nodes.
func NewSecrets(cluster string, nodes []Node, now time.Time) (Secrets, error) {
	cert, key, err := newCA(cluster, nodes, now)
	return Secrets{Version: 1, CA: string(cert), CAKey: string(key), Login: NewPassword() + NewPassword()}, err
}

// NewPassword returns a password with 130 random bits.
func NewPassword() string { return strings.ToLower(rand.Text()) }

// ParseSecrets reads SecretsFile.
func ParseSecrets(text string) (s Secrets, err error) {
	// Do not wrap the errors of the JSON and TLS libraries, because they can quote a secret.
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
	text, _ := json.MarshalIndent(s, "", "  ") // strings and a number cannot fail to encode
	return append(text, '\n')
}

const (
	shortestPassword = 12
	longestPassword  = 72 // bytes; the limit of bcrypt
)

// ParsePassword reads the content of PasswordFile. It refuses a password with invisible or damaged characters, unless a node already uses
// that password. To check that, it needs installed, which has the content of WebConfig on each node.
func ParsePassword(data []byte, installed ...string) (string, error) {
	usesIt := func(password string) bool {
		return slices.ContainsFunc(installed, func(config string) bool { return isWebConfigFor(config, password, new(Hashes)) })
	}
	return parsePassword(PasswordFile, data, usesIt)
}

// parsePassword reads the file at path. isInUse is asked about a password with invisible or damaged characters.
func parsePassword(path string, data []byte, isInUse func(password string) bool) (string, error) {
	text, rest, _ := strings.Cut(textfile.Decode(data), "\n")
	if len(text) < shortestPassword || len(text) > longestPassword || strings.TrimSpace(rest) != "" {
		return "", fmt.Errorf("%s must have one line with a password of %d to %d bytes", path, shortestPassword, longestPassword)
	}
	if cause := textfile.PasswordCause(text); cause != "" && !isInUse(text) {
		return "", fmt.Errorf("%s, line 1: the password %s", path, cause)
	}
	return text, nil
}

// A Node has the name and the address for which a certificate is issued.
type Node struct {
	Name string
	Addr netip.Addr // the zero value if the address is unknown
}

// String returns the name, and the address if there is one.
func (n Node) String() string {
	if !n.Addr.IsValid() {
		return n.Name
	}
	return n.Name + " at " + n.Addr.String()
}

// ip returns the address in the form for a certificate: 4 bytes for IPv4, also if it was mapped to IPv6.
func (n Node) ip() net.IP { return n.Addr.Unmap().AsSlice() }

// A File is a file to install on a node.
type File struct {
	Path, Mode string
	Data       []byte
}

// Paths returns the files of a node.
func Paths() []string { return []string{CAFile, LoginFile, CurlConfig, KeyPairFile, WebConfig} }

// Files returns new files for a node. password is that of User.
func (s Secrets) Files(n Node, password string, hashes *Hashes, now time.Time) ([]File, error) {
	pair, err := s.KeyPair(n, now)
	if err != nil {
		return nil, err
	}
	hash, err := hashes.of(password)
	if err != nil {
		return nil, err
	}
	return append(s.commonFiles(), pair, File{WebConfig, "0600", webConfig(hash)}), nil
}

// commonFiles returns the files that are the same on all nodes.
func (s Secrets) commonFiles() []File {
	curl := fmt.Sprintf("user = \"%s:%s\"\ncacert = %q\n", PagerUser, s.Login, CAFile)
	return []File{{CAFile, "0644", []byte(s.Trusted())}, {LoginFile, "0600", []byte(s.Login)}, {CurlConfig, "0600", []byte(curl)}}
}

// webConfig returns the content of WebConfig. hash is the bcrypt hash of the password of User. The file has no entry for PagerUser,
// because the exporter adds that login itself.
func webConfig(hash string) []byte { return webConfigOf("setup --secure", KeyPairFile, hash) }

// webConfigOf returns the web configuration that a command of quorate writes.
func webConfigOf(command, keyPairFile, hash string) []byte {
	return fmt.Appendf(nil, "# Written by `quorate %s`, which overwrites your changes.\n"+
		"tls_server_config:\n  cert_file: %[2]s\n  key_file: %[2]s\nbasic_auth_users:\n  %s: %q\n", command, keyPairFile, User, hash)
}

// Outdated returns the paths of the files on a node that must be written again. have has their current contents by path. Files makes a
// different key and password hash in each run, so these two are checked for validity instead of being compared.
func (s Secrets) Outdated(have map[string]string, n Node, password string, hashes *Hashes, now time.Time) (paths []string) {
	for _, f := range s.commonFiles() {
		if have[f.Path] != string(f.Data) {
			paths = append(paths, f.Path)
		}
	}
	if !s.isValidFor([]byte(have[KeyPairFile]), n, now) {
		paths = append(paths, KeyPairFile)
	}
	if !isWebConfigFor(have[WebConfig], password, hashes) {
		paths = append(paths, WebConfig)
	}
	return paths
}

func isWebConfigFor(text, password string, hashes *Hashes) bool {
	hash := hashOfUser(text)
	return text == string(webConfig(hash)) && hashes.matches(hash, password)
}

// hashOfUser returns the password hash of User in a web configuration, or "".
func hashOfUser(text string) string {
	var config struct {
		Users map[string]string `yaml:"basic_auth_users"`
	}
	if yaml.Unmarshal([]byte(text), &config) != nil {
		return ""
	}
	return config.Users[User]
}
