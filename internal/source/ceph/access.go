package ceph

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
)

// DefaultConf is the default path of ceph.conf. On Proxmox VE it is a link to /etc/pve/ceph.conf.
const DefaultConf = "/etc/ceph/ceph.conf"

// A Config says how the program logs in to the cluster.
type Config struct {
	ConfFile string
	User     string // such as "client.quorate"
	Keyring  string // default: the keyring in ceph.conf, else the usual paths of Ceph and Proxmox VE
}

// Access is what a connection needs. It is printed as ***.
type Access struct {
	ConfFile string
	Conf     []byte // its content
	Cluster  string // its name in paths
	FSID     string // "" if ceph.conf has none
	User     string // without "client."
	Key      string // "" if ceph.conf has it
}

// Format implements fmt.Formatter. It hides the key.
func (Access) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("***")) }

// Access reads ceph.conf and the keyring. It can hang with the cluster file system. Its errors contain no keys.
func (c Config) Access() (Access, error) {
	a := Access{ConfFile: c.ConfFile, Cluster: "ceph", User: strings.TrimPrefix(c.User, "client.")}
	if name, ok := strings.CutSuffix(filepath.Base(c.ConfFile), ".conf"); ok {
		a.Cluster = name
	}

	text, err := source.ReadFile(c.ConfFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return a, newError(ErrNotConfigured, nil, "%s does not exist", c.ConfFile)
	case isTemporary(err):
		return a, newError(ErrNotConnected, err, "cannot read %s at the moment", c.ConfFile)
	case err != nil:
		return a, newError(ErrConf, err, "cannot read %s: give the user of this program read access", c.ConfFile)
	}
	conf, err := cephconf.Parse(text)
	if err != nil {
		return a, newError(ErrConf, nil, "%s:%v", c.ConfFile, err)
	}
	a.Conf = text
	a.FSID = a.option(conf, "fsid")

	if c.Keyring != "" {
		a.Key, err = findKey(a, []string{c.Keyring})
		return a, err
	}
	if a.option(conf, "key") != "" {
		return a, nil
	}
	if file := a.option(conf, "keyfile"); file != "" {
		key, err := source.ReadFile(file)
		if err != nil {
			return a, newError(ErrKeyring, err, "cannot read the keyfile set in %s", c.ConfFile)
		}
		a.Key = strings.TrimSpace(string(key))
		return a, nil
	}

	const usual = "/etc/ceph/$cluster.$name.keyring,/etc/ceph/$cluster.keyring,/etc/ceph/keyring,/etc/pve/priv/$cluster.$name.keyring"
	list := a.option(conf, "keyring") + "," + a.expand(conf, usual)
	isSeparator := func(r rune) bool { return strings.ContainsRune(",; \t", r) }
	paths := strings.FieldsFunc(list, isSeparator)
	a.Key, err = findKey(a, paths)
	return a, err
}

// findKey returns the key of the user in the first keyring that has it.
func findKey(a Access, paths []string) (string, error) {
	newFile := "/etc/ceph/" + a.Cluster + ".client." + a.User + ".keyring"
	var unreadable, temporary error
	for _, path := range paths {
		text, err := source.ReadFile(path)
		switch {
		case isTemporary(err), isUnmounted(path):
			temporary = errors.Join(temporary, err)
		case errors.Is(err, fs.ErrNotExist):
			if len(paths) == 1 { // set by the user
				newFile = path
			}
		case err != nil:
			unreadable = errors.Join(unreadable, err)
		default:
			keyring, err := cephconf.Parse(text)
			if key := keyring["client."+a.User]["key"]; err == nil && key != "" {
				return key, nil
			}
		}
	}

	switch {
	case temporary != nil: // this keyring may have the key
		return "", newError(ErrNotConnected, temporary, "cannot read a keyring with the key of client.%s at the moment", a.User)
	case unreadable != nil:
		return "", newError(ErrKeyring, unreadable, "cannot read a keyring with the key of client.%s: give the user of this program read access", a.User)
	}
	slices.Sort(paths)
	return "", newError(ErrKeyring, nil, "no key for client.%s in these keyrings: %s; create the key with: ceph auth get-or-create client.%s mon 'allow r' mgr 'allow r' -o %s",
		a.User, strings.Join(slices.Compact(paths), ", "), a.User, newFile)
}

// isTemporary returns whether err is from a file system whose daemon does not run at the moment, as pmxcfs.
func isTemporary(err error) bool {
	return slices.ContainsFunc([]error{syscall.ENOTCONN, syscall.ECONNABORTED, syscall.EIO, syscall.ESTALE, syscall.ETIMEDOUT},
		func(e error) bool { return errors.Is(err, e) })
}

// isUnmounted returns whether path is in the cluster file system of Proxmox VE, and this is not mounted.
func isUnmounted(path string) bool {
	const mount = "/etc/pve"
	if !strings.HasPrefix(path, mount+"/") {
		return false
	}
	_, err := os.Stat(mount)
	_, missing := os.Stat(mount + "/.members")
	return err == nil && errors.Is(missing, fs.ErrNotExist)
}

// option returns an option of the user, "" if it is not set.
func (a Access) option(c cephconf.File, key string) string {
	for _, section := range []string{"client." + a.User, "client", "global"} {
		if value, ok := c[section][key]; ok {
			return a.expand(c, value)
		}
	}
	return ""
}

// expand replaces variables such as $name and ${name}, as librados does. Other options are variables too.
func (a Access) expand(c cephconf.File, value string) string {
	return os.Expand(value, func(name string) string {
		switch name {
		case "cluster":
			return a.Cluster
		case "name":
			return "client." + a.User
		case "type":
			return "client"
		case "id":
			return a.User
		case "home":
			return os.Getenv("HOME")
		case "host":
			host, _ := os.Hostname()
			host, _, _ = strings.Cut(host, ".")
			return host
		}
		return cmp.Or(c["client"][name], c["global"][name], "$"+name)
	})
}
