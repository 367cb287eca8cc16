package pbssim

import (
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// An ace is an entry of the access control list.
type ace struct {
	role       string
	propagates bool
}

// rightsOfRole has the rights on datastores of each role (pbs-api-types, acl.rs). It returns nil for an unknown role.
func rightsOfRole(role string) []string {
	const audit, backup, modify, prune, read, verify = "Datastore.Audit", "Datastore.Backup", "Datastore.Modify", "Datastore.Prune", "Datastore.Read",
		"Datastore.Verify"
	return map[string][]string{
		"NoAccess":           {},
		"Audit":              {audit, "Sys.Audit"},
		"DatastoreAudit":     {audit},
		"DatastoreBackup":    {backup},
		"DatastorePowerUser": {backup, prune},
		"DatastoreReader":    {audit, read, verify},
		"DatastoreAdmin":     {audit, backup, modify, prune, read, verify},
	}[role]
}

// logIn returns the token of a request (http_check_auth in proxmox-auth-api). The answer never says why a login has failed.
func (s *Server) logIn(header string) (token string, _ error) {
	rest, isToken := strings.CutPrefix(header, "PBSAPIToken")
	if isToken && (strings.HasPrefix(rest, "=") || strings.HasPrefix(rest, " ")) {
		token, secret, _ := strings.Cut(rest[1:], ":")
		secret, err := url.PathUnescape(secret)
		if want, exists := s.secrets[token]; exists && err == nil && secret == want {
			return token, nil
		}
	}
	return "", refusal{http.StatusUnauthorized, "authentication failed"}
}

// rights returns whether each right on a path propagates. The roles of the deepest path with an entry replace those above it, and a token
// has only the rights that its user has too (lookup_privs_details in pbs-config).
func (s *Server) rights(who, path string) map[string]bool {
	if who == "root@pam" {
		all := map[string]bool{}
		for _, right := range rightsOfRole("DatastoreAdmin") {
			all[right] = true
		}
		return all
	}

	var roles []ace
	parts := strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
	for depth := range len(parts) + 1 {
		own := slices.Clone(s.acl["/"+strings.Join(parts[:depth], "/")][who])
		if depth < len(parts) {
			own = slices.DeleteFunc(own, func(e ace) bool { return !e.propagates })
		}
		if len(own) > 0 {
			roles = own
		}
	}

	all := map[string]bool{}
	for _, e := range roles {
		if e.role == "NoAccess" {
			return nil
		}
		for _, right := range rightsOfRole(e.role) {
			all[right] = all[right] || e.propagates
		}
	}

	if user, _, isToken := strings.Cut(who, "!"); isToken {
		ofUser := s.rights(user, path)
		maps.DeleteFunc(all, func(right string, _ bool) bool { _, has := ofUser[right]; return !has })
		for right := range all {
			all[right] = all[right] && ofUser[right]
		}
	}
	return all
}

// permissions answers /access/permissions. It leaves out a path without rights.
func (s *Server) permissions(token, path string) map[string]map[string]bool {
	paths := []string{path}
	if path == "" {
		paths = append(slices.Collect(maps.Keys(s.acl)), "/", "/datastore")
	}

	all := map[string]map[string]bool{}
	for _, path := range paths {
		if rights := s.rights(token, path); len(rights) > 0 {
			all[path] = rights
		}
	}
	return all
}

// Manager runs a command line of proxmox-backup-manager, and returns its output. It has `user create`, `user generate-token`,
// `user delete-token` and `acl update`. A word can be in single quotes, but cannot contain a space.
func (s *Server) Manager(line string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	w := strings.Fields(strings.ReplaceAll(line, "'", ""))
	is := func(command string, arguments int) bool {
		return len(w) == 3+arguments && strings.Join(w[:3], " ") == "proxmox-backup-manager "+command
	}
	switch {
	case is("user create", 1):
		if s.users[w[3]] {
			return "", fmt.Errorf("user '%s' already exists", w[3])
		}
		s.users[w[3]] = true
		return "", nil
	case is("user generate-token", 2):
		return s.generateToken(w[3], w[3]+"!"+w[4])
	case is("user delete-token", 2):
		if _, exists := s.secrets[w[3]+"!"+w[4]]; !exists {
			return "", fmt.Errorf("token '%s' of user '%s' does not exist", w[4], w[3])
		}
		delete(s.secrets, w[3]+"!"+w[4])
		return "", nil
	case is("acl update", 4) && w[5] == "--auth-id":
		return "", s.grant(w[3], w[6], ace{role: w[4], propagates: true})
	case is("acl update", 6) && w[5] == "--auth-id" && w[7] == "--propagate":
		return "", s.grant(w[3], w[6], ace{role: w[4], propagates: w[8] == "true"})
	}
	return "", fmt.Errorf("not simulated: %s", line)
}

func (s *Server) generateToken(user, token string) (string, error) {
	if !s.users[user] {
		return "", fmt.Errorf("no such user '%s'", user)
	}
	if _, exists := s.secrets[token]; exists {
		return "", fmt.Errorf("token '%s' already exists", token)
	}

	var b [16]byte
	rand.Read(b[:])
	s.secrets[token] = fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
	return fmt.Sprintf("Result: {\n  \"tokenid\": %q,\n  \"value\": %q\n}\n", token, s.secrets[token]), nil
}

func (s *Server) grant(path, who string, e ace) error {
	if _, isToken := s.secrets[who]; !isToken && !s.users[who] {
		return fmt.Errorf("no such user or API token '%s'", who)
	}
	if rightsOfRole(e.role) == nil {
		return fmt.Errorf("the role %s is not simulated", e.role)
	}

	if s.acl[path] == nil {
		s.acl[path] = map[string][]ace{}
	}
	s.acl[path][who] = append(s.acl[path][who], e)
	return nil
}

// AddToken creates a user with a token, gives both a role on a path, and returns USER@REALM!NAME=SECRET.
func (s *Server) AddToken(token, path, role string) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	user, _, _ := strings.Cut(token, "!")
	s.users[user] = true
	_, err := s.generateToken(user, token)
	for _, who := range []string{user, token} {
		if err == nil {
			err = s.grant(path, who, ace{role: role, propagates: true})
		}
	}
	if err != nil {
		panic(err)
	}
	return token + "=" + s.secrets[token]
}
