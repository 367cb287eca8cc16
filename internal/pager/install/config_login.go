package install

import (
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
)

const (
	// PasswordCredential is the name under which systemd gives pager.PasswordFile to the services.
	PasswordCredential = "password"
	// WebConfigFile has the hash of that password, for Alertmanager.
	WebConfigFile = pager.Dir + "/alertmanager-web.yml"

	webConfigStart = pager.FileHeader + "basic_auth_users:\n  " + secure.PagerUser + ": "
)

// A Login protects the Alertmanager and the relay of one node from the other users of that node.
type Login struct{ Password, Hash string }

// KeepOrCreateLogin returns the login of a node from the content of its pager.PasswordFile and WebConfigFile. It replaces a part that is
// missing or damaged.
func KeepOrCreateLogin(password, webConfig string) (Login, error) {
	if !regexp.MustCompile(`^[a-z0-9]{26,72}$`).MatchString(password) {
		password = secure.NewPassword()
	}
	installed, _, _ := strings.Cut(strings.TrimPrefix(webConfig, webConfigStart), "\n") // bcrypt would accept any text after a hash
	if bcrypt.CompareHashAndPassword([]byte(installed), []byte(password)) == nil {
		return Login{Password: password, Hash: installed}, nil
	}

	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost) // safe, because the password is random
	if err != nil {
		return Login{}, fmt.Errorf("hash the password of the pager: %w", err)
	}
	return Login{Password: password, Hash: string(hash)}, nil
}

func (l Login) files() []File {
	if l.Password == "" {
		return nil
	}
	return []File{
		{pager.PasswordFile, "0600", []byte(l.Password), pager.AlertmanagerUnit},
		{WebConfigFile, "0644", []byte(webConfigStart + l.Hash + "\n"), pager.AlertmanagerUnit},
	}
}

// credential returns the line of a unit that loads the password, or nil.
func (l Login) credential() []string {
	if l.Password == "" {
		return nil
	}
	return []string{"LoadCredential=" + PasswordCredential + ":" + pager.PasswordFile}
}

// flag returns the flag with which Alertmanager requires the login, or "".
func (l Login) flag() string {
	if l.Password == "" {
		return ""
	}
	return " --web.config.file=" + WebConfigFile
}

// authOf returns the settings with which the program of a unit logs in, or nil.
func (l Login) authOf(unit string) *basicAuth {
	if l.Password == "" {
		return nil
	}
	return &basicAuth{User: secure.PagerUser, PasswordFile: credentialPath(unit, PasswordCredential)}
}
