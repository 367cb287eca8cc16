package pvepage

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// Modules are the sections of a pve.yml by name.
type Modules map[string]Module

// A Module is the login and the certificate check for a cluster.
type Module struct {
	Auth     pve.Auth
	Insecure bool          // accept any certificate (verify_ssl is false)
	CAFile   string        // CAs to use instead of those of the system (verify_ssl is a path)
	Port     uint16        // of targets without a port; 0 means pve.DefaultPort
	Timeout  time.Duration // 0 means pve.DefaultTimeout
}

// Load returns the modules for /pve. As in prometheus-pve-exporter, the environment defines the only module if PVE_USER is set. Otherwise
// the modules come from text, which is the content of a pve.yml.
func Load(file string, text []byte, env func(string) (string, bool)) (Modules, error) {
	if _, ok := env("PVE_USER"); !ok {
		return Parse(file, text)
	}
	get := func(name string) string {
		v, _ := env(name)
		return v
	}

	given := credentials{
		user:       get("PVE_USER"),
		password:   get("PVE_PASSWORD"),
		tokenName:  get("PVE_TOKEN_NAME"),
		tokenValue: get("PVE_TOKEN_VALUE"),
	}
	auth, err := given.auth()
	if err != nil {
		return nil, fmt.Errorf("environment PVE_*: %w", err)
	}

	verify := strings.ToLower(get("PVE_VERIFY_SSL"))
	insecure := verify == "false" || verify == "0"
	name := cmp.Or(get("PVE_MODULE"), defaultModule)
	return Modules{name: {Auth: auth, Insecure: insecure}}, nil
}

const defaultModule = "default"

type credentials struct{ user, password, tokenName, tokenValue string }

func (c credentials) auth() (pve.Auth, error) {
	switch {
	case c.user == "":
		return pve.Auth{}, errors.New("user is missing: set USER@REALM")
	case !strings.Contains(c.user, "@"):
		return pve.Auth{}, fmt.Errorf("user %q has no realm: set USER@REALM", c.user)
	case c.tokenName != "" && c.tokenValue == "":
		return pve.Auth{}, errors.New("token_value is missing")
	case c.tokenName == "" && c.tokenValue != "":
		return pve.Auth{}, errors.New("token_name is missing")
	case c.tokenName != "": // if both a token and a password are set, the token is used
		if strings.ContainsAny(c.user+c.tokenName, "!= \r\n\t") {
			return pve.Auth{}, errors.New("user or token_name has an invalid character; token_name is the part after the ! of the token ID")
		}
		return pve.Auth{TokenID: c.user + "!" + c.tokenName, TokenSecret: pve.NewSecret(c.tokenValue)}, nil
	case c.password == "":
		return pve.Auth{}, errors.New("no secret given: set token_name and token_value, or password")
	}
	return pve.Auth{User: c.user, Password: pve.NewSecret(c.password)}, nil
}

// maxConfig is the maximum size of a pve.yml in bytes.
const maxConfig = 1 << 20

// Parse reads a pve.yml. Its errors have the file and the line, but no value, because a value can be a secret.
func Parse(file string, text []byte) (Modules, error) {
	if len(text) > maxConfig {
		return nil, fmt.Errorf("%s: the file is larger than %d bytes", file, maxConfig)
	}

	docs, invalid := yamlfile.Documents(text, "password")
	switch {
	case invalid != nil:
		return nil, fmt.Errorf("%s:%d: invalid YAML: %s", file, invalid.Line, invalid.WithoutValues())
	case len(docs) == 0:
		return nil, fmt.Errorf("%s: the file is empty: add a section for each module", file)
	case len(docs) > 1:
		return nil, fmt.Errorf("%s: the file has more than one YAML document", file)
	}
	root, invalid := yamlfile.Flatten(docs[0])
	if invalid != nil {
		return nil, fmt.Errorf("%s:%d: %s", file, invalid.Line, invalid.Text)
	}

	p := parser{file}
	sections, err := p.mapping(root, "a section for each module")
	if err != nil {
		return nil, err
	}
	all := Modules{}
	for _, s := range sections {
		if all[s.key.Value], err = p.module(s); err != nil {
			return nil, err
		}
	}
	return all, nil
}

type parser struct{ file string }

func (p parser) errorAt(n *yaml.Node, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", p.file, n.Line, fmt.Sprintf(format, args...))
}

// An entry is a key of a mapping and its value.
type entry struct{ key, value *yaml.Node }

// mapping returns the entries of a YAML mapping. want describes the expected content, for the error message.
func (p parser) mapping(n *yaml.Node, want string) ([]entry, error) {
	switch {
	case n.Kind != yaml.MappingNode:
		return nil, p.errorAt(n, "expected %s", want)
	case len(n.Content) == 0:
		return nil, p.errorAt(n, "empty section: expected %s", want)
	}

	var all []entry
	seen := map[string]bool{}
	for i := 0; i < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Kind != yaml.ScalarNode {
			return nil, p.errorAt(key, "a key must be a string")
		}
		if seen[key.Value] {
			return nil, p.errorAt(key, "duplicate key %q", shorten(key.Value))
		}
		seen[key.Value] = true
		all = append(all, entry{key, n.Content[i+1]})
	}
	return all, nil
}

// shorten cuts a name from the user to a length that fits into an error message.
func shorten(s string) string {
	if len(s) > 40 {
		return s[:40] + "…"
	}
	return s
}

func (p parser) module(section entry) (m Module, err error) {
	settings, err := p.mapping(section.value, "user with token_name and token_value, or with password")
	if err != nil {
		return m, err
	}

	var c credentials
	for _, s := range settings {
		var err error
		switch key := s.key.Value; key { // the other settings of the Python client proxmoxer have no meaning here
		case "user":
			c.user, err = parseString(s.value)
		case "password":
			c.password, err = parseString(s.value)
		case "token_name":
			c.tokenName, err = parseString(s.value)
		case "token_value":
			c.tokenValue, err = parseString(s.value)
		case "verify_ssl":
			m.Insecure, m.CAFile, err = parseVerifySSL(s.value)
		case "port":
			m.Port, err = parsePortSetting(s.value)
		case "timeout":
			m.Timeout, err = parseTimeoutSetting(s.value)
		case "backend":
			err = requireValue(s.value, "https")
		case "service":
			err = requireValue(s.value, "PVE")
		default:
			return m, p.errorAt(s.key, "module %q: unknown key %q", shorten(section.key.Value), shorten(key))
		}
		if err != nil {
			return m, p.errorAt(s.value, "%v", err)
		}
	}

	if m.Auth, err = c.auth(); err != nil {
		return m, p.errorAt(section.key, "module %q: %v", shorten(section.key.Value), err)
	}
	return m, nil
}

// parseString accepts a YAML string, and also a plain number without quotes, such as the password 1234.
func parseString(n *yaml.Node) (string, error) {
	isText := n.ShortTag() == "!!str" || isPlainDecimal(n.Value)
	if n.Kind != yaml.ScalarNode || !isText {
		return "", errors.New("expected a string: put the value in quotes")
	}
	return n.Value, nil
}

// isPlainDecimal reports whether value is a whole number without a sign or a leading zero. A leading zero is excluded because YAML reads
// 010 as the octal number 8.
func isPlainDecimal(value string) bool {
	if _, err := strconv.ParseUint(value, 10, 63); err != nil {
		return false
	}
	return value == "0" || value[0] != '0'
}

// parseVerifySSL reads verify_ssl, which is a truth value of YAML 1.1 or the absolute path of a CA file.
func parseVerifySSL(n *yaml.Node) (insecure bool, caFile string, err error) {
	switch strings.ToLower(n.Value) {
	case "true", "yes", "on", "1":
		return false, "", nil
	case "false", "no", "off", "0":
		return true, "", nil
	}
	if n.Kind != yaml.ScalarNode || !strings.HasPrefix(n.Value, "/") {
		return false, "", errors.New("verify_ssl: expected true, false or the path of a file with CA certificates")
	}
	return false, n.Value, nil
}

func parsePortSetting(n *yaml.Node) (uint16, error) {
	port, err := strconv.ParseUint(n.Value, 10, 16)
	if err != nil || port == 0 {
		return 0, errors.New("port: expected a number from 1 to 65535")
	}
	return uint16(port), nil
}

func parseTimeoutSetting(n *yaml.Node) (time.Duration, error) {
	seconds, err := strconv.ParseFloat(n.Value, 64)
	inRange := seconds > 0 && seconds <= 3600 // false for NaN
	if err != nil || !inRange {
		return 0, errors.New("timeout: expected a number of seconds up to 3600")
	}
	return time.Duration(seconds * float64(time.Second)), nil
}

// requireValue checks a setting of which only one value is supported.
func requireValue(n *yaml.Node, supported string) error {
	if n.Value != supported {
		return fmt.Errorf("only %s is supported", supported)
	}
	return nil
}
