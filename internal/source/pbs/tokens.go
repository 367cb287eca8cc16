package pbs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/textfile"
)

const defaultPort = "8007"

// A Server is the address of a Proxmox Backup Server in one spelling: the host in lower case, with its port unless that is the default.
type Server string

// NewServer returns the Server of a host and a port. port can be "".
func NewServer(host, port string) Server {
	host = strings.ToLower(strings.Trim(host, "[]"))
	if port == "" || port == defaultPort {
		return Server(host)
	}
	return Server(net.JoinHostPort(host, port))
}

func (s Server) hostAndPort() (host, port string) {
	if host, port, err := net.SplitHostPort(string(s)); err == nil {
		return host, port
	}
	return string(s), defaultPort
}

var hostForm = lazyregexp.New(`^[a-z0-9_.-]+$`)

// parseServer reads HOST or HOST:PORT, also as the URL of the web interface.
func parseServer(text string) (_ Server, isValid bool) {
	text = strings.TrimSuffix(strings.TrimPrefix(text, "https://"), "/")
	s := NewServer(Server(text).hostAndPort())

	host, port := s.hostAndPort()
	_, err := strconv.ParseUint(port, 10, 16)
	isSecret := uuid.Validate(host) == nil // the name of a server is printed
	return s, err == nil && !isSecret && (hostForm.MatchString(host) || net.ParseIP(host) != nil)
}

// A Token is an API token of a server.
type Token struct {
	ID     string // USER@REALM!NAME
	Secret pve.Secret
}

var (
	// Proxmox Backup Server has a colon before the secret, and Proxmox VE an equals sign. Both work.
	tokenForm = lazyregexp.New(`^(?:PBSAPIToken=)?([^\s:/[:cntrl:]]+@[\w.-]+![\w.-]+)[=:]([A-Za-z0-9-]+)$`)
	// generatedForm is the output of `proxmox-backup-manager user generate-token`.
	generatedForm = lazyregexp.New(`"tokenid":\s*"([^"]*)",\s*"value":\s*"([^"]*)"`)
)

// ParseToken reads USER@REALM!NAME=SECRET, or the output of the command that creates a token. The error has no part of the text.
func ParseToken(text string) (Token, error) {
	if m := generatedForm.FindStringSubmatch(text); m != nil {
		text = m[1] + "=" + m[2]
	}
	m := tokenForm.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return Token{}, errors.New("not a token: write USER@REALM!NAME=SECRET")
	}
	return Token{ID: m[1], Secret: pve.NewSecret(m[2])}, nil
}

// Tokens has the token of each server. A token is sent to no other server.
type Tokens map[Server]Token

// ParseTokens reads a file with lines "SERVER USER@REALM!NAME=SECRET", empty lines and comments. The error has no secret.
func ParseTokens(name string, data []byte) (Tokens, error) {
	all := Tokens{}
	for i, line := range textfile.Lines(data) {
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}

		server, isServer := parseServer(fields[0])
		token, err := ParseToken(fields[len(fields)-1])
		if len(fields) != 2 || !isServer || err != nil {
			return nil, fmt.Errorf("%s, line %d: write the server as its storage names it, a space, and USER@REALM!NAME=SECRET", name, i+1)
		}
		if _, exists := all[server]; exists {
			return nil, fmt.Errorf("%s, line %d: a second token for %s: remove one", name, i+1, server)
		}
		all[server] = token
	}
	return all, nil
}

// File returns the text that ParseTokens reads. It has the secrets.
func (t Tokens) File() []byte {
	var b strings.Builder
	for _, server := range slices.Sorted(maps.Keys(t)) {
		b.WriteString(string(server) + " " + t[server].ID + "=" + t[server].Secret.Reveal() + "\n")
	}
	return []byte(b.String())
}

// Unused returns the servers that have a token, but none of the storages.
func (t Tokens) Unused(storages []Storage) (unused []Server) {
	for server := range t {
		if !slices.ContainsFunc(storages, func(s Storage) bool { return s.Server == server }) {
			unused = append(unused, server)
		}
	}
	slices.SortFunc(unused, cmp.Compare)
	return unused
}
