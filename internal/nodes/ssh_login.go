package nodes

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

// maxKeys is the number of keys that a login tries. OpenSSH allows six attempts (MaxAuthTries), so one is left for a password.
const maxKeys = 5

// auth returns the methods to log in, and a function that closes the connection to the ssh-agent.
func (c SSHConfig) auth(o sshOptions) ([]ssh.AuthMethod, func(), error) {
	inAgent, closeAgent := c.agentKeys(o)
	signers, keyErr := c.fileKeys(o, inAgent)
	if keyErr != nil && len(c.Key) > 0 { // the key of the cluster file must be usable; other key files are optional
		closeAgent()
		return nil, nil, keyErr
	}

	if o.first("identitiesonly") != "yes" {
		for _, s := range inAgent {
			if !slices.ContainsFunc(signers, samePublicKey(s.PublicKey())) {
				signers = append(signers, s)
			}
		}
	}

	var methods []ssh.AuthMethod
	if len(signers) > 0 {
		methods = append(methods, ssh.PublicKeys(signers[:min(len(signers), maxKeys)]...))
	}
	if c.Password != "" || c.Ask != nil {
		methods = append(methods, ssh.PasswordCallback(c.loginPassword), ssh.KeyboardInteractive(c.answerQuestions))
	}

	if len(methods) == 0 {
		closeAgent()
		return nil, nil, cmp.Or(keyErr, errors.New("no key in the ssh-agent, no key file and no password"))
	}
	return methods, closeAgent, nil
}

// loginPassword returns the configured password. If there is none, it asks the user.
func (c SSHConfig) loginPassword() (string, error) {
	if c.Password != "" {
		return c.Password, nil
	}
	return c.Ask(PasswordQuestion(c.User))
}

// answerQuestions answers a keyboard-interactive login. A server with PAM asks for the password in this way, and for a second factor.
func (c SSHConfig) answerQuestions(_, _ string, questions []string, _ []bool) (answers []string, err error) {
	for _, question := range questions {
		lower := strings.ToLower(question)
		var reply string
		switch {
		case strings.Contains(lower, "password") && !strings.Contains(lower, "one-time"):
			reply, err = c.loginPassword()
		case c.Ask == nil:
			err = fmt.Errorf("the server asks %q", strings.TrimSpace(question))
		default:
			reply, err = c.Ask(strings.Trim(question, ": "))
		}
		if err != nil {
			return nil, err
		}
		answers = append(answers, reply)
	}
	return answers, nil
}

// agentKeys returns the keys of the ssh-agent, and a function that closes the connection to it. An agent that cannot be reached is not an
// error, because there may be another way to log in.
func (c SSHConfig) agentKeys(o sshOptions) ([]ssh.Signer, func()) {
	socket := c.AgentSock
	// The option IdentityAgent can name another socket than SSH_AUTH_SOCK, or turn the agent off with "none".
	if configured := o.files("identityagent"); socket != "" && len(configured) > 0 && configured[0] != "SSH_AUTH_SOCK" {
		socket = os.ExpandEnv(configured[0])
	}
	if socket == "" || slices.Contains(o["identityagent"], "none") {
		return nil, func() {}
	}

	conn, err := net.Dial("unix", socket)
	if err != nil {
		return nil, func() {}
	}
	signers, _ := agent.NewClient(conn).Signers()
	return signers, func() { _ = conn.Close() }
}

// fileKeys returns c.Key if it is set, and otherwise the keys that IdentityFile in ssh_config(5) names. inAgent are the keys of the
// ssh-agent. If a file's key is among them, the agent's key is returned, so that the agent signs. If a file cannot be parsed, the other
// keys are returned together with the error.
func (c SSHConfig) fileKeys(o sshOptions, inAgent []ssh.Signer) (all []ssh.Signer, err error) {
	if len(c.Key) > 0 {
		k, err := c.parseKey("the private key", c.Key, nil)
		return []ssh.Signer{k}, err
	}

	for _, path := range o.files("identityfile") {
		text, _ := os.ReadFile(path) // ssh lists default files, of which most do not exist
		public, rerr := os.ReadFile(path + ".pub")
		if rerr != nil {
			public = text // IdentityFile can name a public key whose private key is in the agent
		}
		pub, _, _, _, _ := ssh.ParseAuthorizedKey(public)

		if i := slices.IndexFunc(inAgent, samePublicKey(pub)); i >= 0 {
			all = append(all, inAgent[i])
		} else if text != nil {
			k, kerr := c.parseKey(path, text, pub)
			if kerr != nil {
				err = kerr
				continue
			}
			all = append(all, k)
		}
	}
	return all, err
}

func samePublicKey(key ssh.PublicKey) func(ssh.Signer) bool {
	return func(s ssh.Signer) bool { return key != nil && bytes.Equal(s.PublicKey().Marshal(), key.Marshal()) }
}

// parseKey parses a private key. public is its public key, and may be nil.
//
// If the key needs a passphrase and none is configured, the result is a lockedKey. It asks the user for the passphrase later, when a server
// has accepted the public key.
func (c SSHConfig) parseKey(name string, pem []byte, public ssh.PublicKey) (s ssh.Signer, err error) {
	if c.Passphrase != "" && len(c.Key) > 0 {
		s, err = ssh.ParsePrivateKeyWithPassphrase(pem, []byte(c.Passphrase))
	} else {
		s, err = ssh.ParsePrivateKey(pem)
	}

	locked, ok := errors.AsType[*ssh.PassphraseMissingError](err)
	if !ok {
		if err != nil {
			err = fmt.Errorf("private key: %w", err)
		}
		return s, err
	}

	if locked.PublicKey != nil {
		public = locked.PublicKey
	}
	if c.Ask == nil || public == nil {
		return nil, fmt.Errorf("%s has a passphrase: load the key into ssh-agent, or set spec.access.ssh.keyPassphrase", name)
	}

	unlock := func() (ssh.AlgorithmSigner, error) {
		passphrase, err := c.Ask("passphrase of " + name)
		if err != nil {
			return nil, err
		}
		s, err := ssh.ParsePrivateKeyWithPassphrase(pem, []byte(passphrase))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return s.(ssh.AlgorithmSigner), nil // each signer that the package ssh parses implements this interface
	}
	return &lockedKey{public: public, open: sync.OnceValues(unlock)}, nil
}

// A lockedKey is a private key whose passphrase is not known yet.
type lockedKey struct {
	public ssh.PublicKey
	open   func() (ssh.AlgorithmSigner, error)
}

func (k *lockedKey) PublicKey() ssh.PublicKey { return k.public }

func (k *lockedKey) Sign(rand io.Reader, data []byte) (*ssh.Signature, error) {
	return k.SignWithAlgorithm(rand, data, "")
}

func (k *lockedKey) SignWithAlgorithm(rand io.Reader, data []byte, algorithm string) (*ssh.Signature, error) {
	s, err := k.open()
	if err != nil {
		return nil, err
	}
	return s.SignWithAlgorithm(rand, data, algorithm)
}

// PasswordQuestion returns the prompt with which SSHConfig.Ask is called for the password of a user.
func PasswordQuestion(user string) string { return "password of " + user + " for SSH" }
