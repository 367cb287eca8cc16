package nodes

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

// A HostKey is an SSH host key or an API certificate of a machine, for the user to confirm.
type HostKey struct {
	Node, Addr  string
	Type        string // ssh-ed25519, …; "certificate" for the TLS certificate of the API
	Fingerprint string

	name string // of the host in known_hosts
	key  ssh.PublicKey
}

// An UnknownHostsError means that nobody has confirmed the host keys of some machines.
type UnknownHostsError struct{ Keys []HostKey }

// AreCertificates returns whether keys are certificates of the API, and not SSH host keys.
func AreCertificates(keys []HostKey) bool { return len(keys) > 0 && keys[0].Type == certificateType }

const certificateType = "certificate"

func (e *UnknownHostsError) Error() string {
	if AreCertificates(e.Keys) {
		return fmt.Sprintf("the certificates of these machines are not known yet:\n%s\nCopy /etc/pve/pve-root-ca.pem from a node, and name it in "+
			"spec.access.api.tls.caFile.\nOr compare the fingerprints with `pvenode cert info` on the nodes, and run the same command again with "+
			"--accept-new-host-keys", KeyTable(e.Keys))
	}
	return fmt.Sprintf("the SSH host keys of these machines are not known yet:\n%s\nTo check a key, run `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on the console of the machine.\n"+
		"If the keys are correct, run the same command again with --accept-new-host-keys", KeyTable(e.Keys))
}

// KeyTable lists keys, one in each line.
func KeyTable(keys []HostKey) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, k := range keys {
		fmt.Fprintf(table, "  %s\t%s\t%s\n", k.Node, k.Addr, k.Fingerprint)
	}
	_ = table.Flush() // a Builder has no errors
	return strings.TrimSuffix(text.String(), "\n")
}

// A HostKeyError means that the host key of a machine is not the known one.
type HostKeyError struct {
	Node, Addr string
	Got, Want  string // SHA256:…
	File       string // the known_hosts file with the known key; "" if that key is in the cluster file
}

func (e *HostKeyError) Error() string {
	repair := "run `ssh-keygen -R " + knownhosts.Normalize(e.Addr) + "`"
	switch {
	case e.File == "":
		repair = "correct hostKey in the cluster file"
	case strings.HasPrefix(e.File, "/etc/"): // Proxmox VE maintains the system-wide file, with the keys of all nodes
		repair = "run `pvecm updatecerts` on it"
	}
	return fmt.Sprintf("%s: the SSH host key of %s has changed: it is %s, but %s is known. Another machine may have this address. If the machine was installed again, %s",
		e.Node, e.Addr, e.Got, e.Want, repair)
}

// knownKeys are the entries for one host in the known_hosts files.
type knownKeys struct {
	host    Host
	name    string // of the host in the files
	keys    []ssh.PublicKey
	file    string          // the file that has keys[0]
	others  []ssh.PublicKey // the keys of the address without a port, which ssh(1) accepts for any port
	revoked []ssh.PublicKey
	// othersRevoked are the keys that are revoked for the address without a port. As in ssh(1), such a key is still accepted if an entry
	// for the address with its port has it.
	othersRevoked []ssh.PublicKey
}

// readKnownKeys returns the keys that the files have for a host. alias is the option HostKeyAlias, or "". Like ssh(1), it ignores files
// that do not exist and lines that it cannot parse.
//
// It does not use knownhosts.New of x/crypto, for two reasons. That function opens only local files, but the known keys of a cluster are
// also read over SSH. And it differs from ssh(1): "host*" does not match "host", "*" does not match a port other than 22, and the key of a
// CA is accepted as a host key.
func readKnownKeys(files []string, h Host, alias string) *knownKeys {
	k := &knownKeys{host: h, name: cmp.Or(alias, knownhosts.Normalize(h.SSH))}
	address, _, _ := net.SplitHostPort(h.SSH)
	for _, file := range files {
		text, _ := os.ReadFile(file)
		for line := range bytes.Lines(text) {
			marker, names, key, _, _, err := ssh.ParseKnownHosts(line)
			field := KnownHostsField(strings.Join(names, ","))
			switch {
			case err != nil || marker == "cert-authority":
			case field.Matches(k.name) && marker == "revoked":
				k.revoked = append(k.revoked, key)
			case field.Matches(k.name):
				k.keys = append(k.keys, key)
				k.file = cmp.Or(k.file, file)
			case alias == "" && field.Matches(address) && marker == "revoked":
				k.othersRevoked = append(k.othersRevoked, key)
			case alias == "" && field.Matches(address):
				k.others = append(k.others, key)
			}
		}
	}
	return k
}

// A KnownHostsField is the field of a line in known_hosts that names hosts. It can be hashed.
type KnownHostsField string

// Matches reports whether the field applies to a host name. The field is a list of hashed names and patterns. If a pattern that starts with
// "!" matches, the field does not apply. Like ssh(1), it ignores case, and hashes the name in lower case.
func (f KnownHostsField) Matches(name string) (matches bool) {
	name = strings.ToLower(name)
	for entry := range strings.SplitSeq(string(f), ",") {
		if salt, hash, isHashed := strings.Cut(strings.TrimPrefix(entry, "|1|"), "|"); isHashed {
			matches = matches || hashHostName(name, salt) == hash
			continue
		}

		pattern, isNegated := strings.CutPrefix(entry, "!")
		// In known_hosts, brackets enclose a host that has a port. For path.Match, they would be a character class.
		pattern = strings.NewReplacer("[", `\[`, "]", `\]`).Replace(pattern)
		if ok, _ := path.Match(strings.ToLower(pattern), name); !ok {
			continue
		}
		if isNegated {
			return false
		}
		matches = true
	}
	return matches
}

// hashHostName returns HASH for a hashed entry "|1|SALT|HASH" of known_hosts. Both salt and the result are in base64.
func hashHostName(name, salt string) string {
	key, _ := base64.StdEncoding.DecodeString(salt)
	mac := hmac.New(sha1.New, key)
	mac.Write([]byte(name))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// verify returns nil for a known key, and a *HostKeyError if the host is known with a different key. If the host has no known key, confirm
// decides. A key in the cluster file takes precedence over known_hosts.
func (k *knownKeys) verify(key ssh.PublicKey, confirm func(HostKey) error) error {
	got := ssh.FingerprintSHA256(key)
	in := func(all []ssh.PublicKey) bool {
		return slices.ContainsFunc(all, func(known ssh.PublicKey) bool { return bytes.Equal(known.Marshal(), key.Marshal()) })
	}
	switch {
	case k.host.HostKey == got:
		return nil
	case k.host.HostKey != "":
		return &HostKeyError{Node: k.host.Name, Addr: k.host.SSH, Got: got, Want: k.host.HostKey}
	// A key that is revoked for the address without a port stays valid if the entry with the port has it.
	case in(k.revoked), in(k.othersRevoked) && !in(k.keys):
		return fmt.Errorf("%s: the SSH host key %s of %s is marked as revoked in known_hosts", k.host.Name, got, k.host.SSH)
	case in(k.keys) || in(k.others):
		return nil
	case len(k.keys) > 0:
		return &HostKeyError{Node: k.host.Name, Addr: k.host.SSH, Got: got, Want: ssh.FingerprintSHA256(k.keys[0]), File: k.file}
	}
	return confirm(HostKey{Node: k.host.Name, Addr: k.host.SSH, Type: key.Type(), Fingerprint: got, name: k.name, key: key})
}

// algorithms returns the host key types to request, in the order of preference. A server has several keys and presents only one, so the
// types of the known keys come first. For an unknown machine Ed25519 comes first, because the user is told to compare that key.
func (k *knownKeys) algorithms() (types []string) {
	all := []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSA}
	if k.host.HostKey == "" {
		for _, key := range slices.Concat(k.keys, k.others) {
			types = append(types, key.Type())
		}
	}
	for _, t := range all {
		if !slices.Contains(types, t) {
			types = append(types, t)
		}
	}

	// An RSA key has three signature algorithms. Prefer the two with SHA-2 to the one with SHA-1.
	i := slices.Index(types, ssh.KeyAlgoRSA)
	return slices.Insert(types, i, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
}

// confirmUnknownHosts connects to all nodes whose host keys are not known, and asks the user once for all their keys. Each connection waits
// in its handshake until the user has answered. The connections are kept open meanwhile, because OpenSSH penalizes a client that
// disconnects without a login (PerSourcePenalties).
func (f *Fleet) confirmUnknownHosts(ctx context.Context, connect func(s *sshShell, confirm func(HostKey) error)) {
	var (
		mu         sync.Mutex // protects keys
		keys       []HostKey
		confirmErr error
		confirmed  = make(chan struct{}) // is closed when confirmErr has the user's answer
		pending    sync.WaitGroup        // the nodes that may still send a key
		all        sync.WaitGroup        // the goroutines, one for each node
	)

	for _, h := range f.cfg.Hosts {
		s, ok := f.Shell(h.Name).(*sshShell)
		if !ok || h.HostKey != "" {
			continue
		}

		pending.Add(1)
		done := sync.OnceFunc(pending.Done)
		all.Go(func() {
			defer done() // in case the node is known or unreachable, and so sends no key to confirm
			if s.hasKnownKey(ctx) {
				return
			}
			connect(s, func(key HostKey) error {
				mu.Lock()
				keys = append(keys, key)
				mu.Unlock()
				done()
				<-confirmed
				return confirmErr
			})
		})
	}

	pending.Wait()
	if len(keys) > 0 {
		slices.SortFunc(keys, func(a, b HostKey) int { return strings.Compare(a.Node, b.Node) })
		confirmErr = f.confirm(keys...)
	}
	close(confirmed)
	all.Wait()
}

// confirm asks the user whether the keys are correct. If they are, it adds them to the first known_hosts file.
func (f *Fleet) confirm(keys ...HostKey) error {
	if f.cfg.Confirm == nil {
		return &UnknownHostsError{keys}
	}
	if err := f.cfg.Confirm(keys); err != nil {
		return err
	}
	if files := f.cfg.SSH.KnownHosts; len(files) > 0 {
		if err := saveKeys(files[0], keys); err != nil && f.cfg.Log != nil {
			f.cfg.Log.Warn("cannot save the SSH host keys; the next command asks for them again", "err", err)
		}
	}
	return nil
}

func saveKeys(file string, keys []HostKey) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, k := range keys {
		text.WriteString(knownhosts.Line([]string{k.name}, k.key) + "\n")
	}
	_, err = f.WriteString(text.String())
	return errors.Join(err, f.Close())
}
