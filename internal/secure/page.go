package secure

import (
	"path"
	"time"
)

// The files that give an exporter with only a token TLS and a login. They are in one directory.
const (
	PagePassword  = "password" // of User; people may change it
	PageWebConfig = "web.yml"
	PageKeyPair   = "page.pem"
	PageCA        = "page-ca.pem"
	// PageSecrets has the Secrets. The exporter reads it to renew its certificate. The CA can sign only for the name and the address of
	// that certificate, so its key is worth no more than the one in PageKeyPair.
	PageSecrets = "page-ca.json"
)

// A Page has the content of the files above, with the password as text.
type Page struct {
	Password                        string
	WebConfig, KeyPair, CA, Secrets []byte
}

// ReadPage returns the page as a directory has it. read returns nil for a file that does not exist.
func ReadPage(dir string, read func(path string) ([]byte, error)) (p Page, err error) {
	have := map[string][]byte{}
	for _, name := range []string{PagePassword, PageSecrets, PageKeyPair, PageWebConfig} {
		if have[name], err = read(path.Join(dir, name)); err != nil {
			return p, err
		}
	}

	p = Page{WebConfig: have[PageWebConfig], KeyPair: have[PageKeyPair], Secrets: have[PageSecrets]}
	if have[PagePassword] != nil {
		p.Password, err = ParsePagePassword(path.Join(dir, PagePassword), have[PagePassword])
	}
	return p, err
}

// ParsePagePassword reads the content of PagePassword, which is at path.
func ParsePagePassword(path string, data []byte) (string, error) {
	return parsePassword(path, data, func(string) bool { return false })
}

// Completed returns the page for the machine n. It keeps each part that is valid, and creates the others.
func (p Page) Completed(cluster string, n Node, now time.Time) (Page, error) {
	secrets, err := ParseSecrets(string(p.Secrets))
	if err != nil || !secrets.Covers(n) {
		if secrets, err = NewSecrets(cluster, []Node{n}, now); err != nil {
			return Page{}, err
		}
		p.Secrets = secrets.Text()
	}
	p.CA = []byte(secrets.Trusted())

	if !secrets.isValidFor(p.KeyPair, n, now) {
		if p.KeyPair, err = secrets.issue(n, now); err != nil {
			return Page{}, err
		}
	}
	return p.WithLogin()
}

// WithLogin returns the page with a password, and with the web configuration that takes only that one.
func (p Page) WithLogin() (_ Page, err error) {
	if p.Password == "" {
		p.Password = NewPassword()
	}
	var hashes Hashes
	hash := hashOfUser(string(p.WebConfig))
	if !hashes.matches(hash, p.Password) {
		if hash, err = hashes.of(p.Password); err != nil {
			return Page{}, err
		}
	}
	p.WebConfig = webConfigOf("connect", PageKeyPair, hash)
	return p, nil
}
