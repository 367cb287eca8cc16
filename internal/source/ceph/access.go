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
	Keyring  string // if "", the keyring set in ceph.conf and the usual paths of Ceph and Proxmox VE are searched
}

// Access has the configuration and the key that are needed to connect to the cluster. Package fmt prints it as ***.
type Access struct {
	ConfFile string
	Conf     []byte // the content of ConfFile
	Cluster  string // the name of the cluster, as in /etc/ceph/$cluster.keyring
	FSID     string // "" if ceph.conf has none
	User     string // without "client."
	Key      string // "" if the key is set in ceph.conf itself
}

// Format implements fmt.Formatter. It hides the key.
func (Access) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("***")) }

// Access reads ceph.conf and the key of the user. It can hang, because these files can be in pmxcfs. Its errors contain no keys.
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

	// Look for the key in this order: the keyring of the Config, the options key and keyfile of ceph.conf, all other keyrings.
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
	newFile := "/etc/ceph/" + a.Cluster + ".client." + a.User + ".keyring" // the keyring that the error suggests to create
	var unreadable, temporary error
	for _, path := range paths {
		text, err := source.ReadFile(path)
		switch {
		case isTemporary(err), isUnmounted(path):
			temporary = errors.Join(temporary, err)
		case errors.Is(err, fs.ErrNotExist):
			if len(paths) == 1 { // the user has chosen this keyring, so suggest to create this one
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
	case temporary != nil: // the key may be in a keyring that will be readable again soon
		return "", newError(ErrNotConnected, temporary, "cannot read a keyring with the key of client.%s at the moment", a.User)
	case unreadable != nil:
		return "", newError(ErrKeyring, unreadable, "cannot read a keyring with the key of client.%s: give the user of this program read access", a.User)
	}
	slices.Sort(paths)
	return "", newError(ErrKeyring, nil, "no key for client.%s in these keyrings: %s; create the key with: ceph auth get-or-create client.%s mon 'allow r' mgr 'allow r' -o %s",
		a.User, strings.Join(slices.Compact(paths), ", "), a.User, newFile)
}

// isTemporary reports whether err comes from a file system whose daemon does not run at the moment, such as a stopped pmxcfs.
func isTemporary(err error) bool {
	return slices.ContainsFunc([]error{syscall.ENOTCONN, syscall.ECONNABORTED, syscall.EIO, syscall.ESTALE, syscall.ETIMEDOUT},
		func(e error) bool { return errors.Is(err, e) })
}

// isUnmounted reports whether path is below /etc/pve while pmxcfs is not mounted there.
func isUnmounted(path string) bool {
	const mount = "/etc/pve"
	if !strings.HasPrefix(path, mount+"/") {
		return false
	}
	_, err := os.Stat(mount)
	_, missing := os.Stat(mount + "/.members") // a mounted pmxcfs always has this file
	return err == nil && errors.Is(missing, fs.ErrNotExist)
}

// option returns the value that ceph.conf gives to an option for this user, or "". The most specific section wins.
func (a Access) option(c cephconf.File, key string) string {
	for _, section := range []string{"client." + a.User, "client", "global"} {
		if value, ok := c[section][key]; ok {
			return a.expand(c, value)
		}
	}
	return ""
}

// expand replaces variables such as $name and ${name} in a value, as librados does. A variable can also name another option.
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
