package exporter

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/text/textfile"
)

// secretsTimeout limits the read of the CA's key from /etc/pve. That read is part of the request for the web configuration, without which
// the exporter does not start. The limit is far below callTimeout, so that this request succeeds even while /etc/pve hangs.
const secretsTimeout = time.Second

// An ownCertificate renews the certificate that `quorate setup --secure` or `quorate connect` has created. It runs in the root process,
// because only that process may see the key of the CA.
type ownCertificate struct {
	keyPairFile, secretsFile string

	renewer secure.Renewer
	secrets *source.Flight[[]byte]
	changes *source.ChangeLog
	failed  atomic.Bool // a renewal is due, and its last attempt has failed
}

func newOwnCertificate(keyPairFile, secretsFile string, log *slog.Logger) *ownCertificate {
	return &ownCertificate{
		keyPairFile: keyPairFile,
		secretsFile: secretsFile,
		secrets:     source.NewFlight[[]byte](source.NewStats(secretsFile, nil), secretsTimeout),
		changes:     source.NewChangeLog(log, "cannot renew the certificate; retrying", "the certificate is renewed"),
	}
}

// keyPair returns the server's certificate and key as PEM, and renews them if that is due. It returns nil if the node has none. It must not
// be called concurrently.
func (c *ownCertificate) keyPair() []byte {
	pair, err := textfile.ReadText(c.keyPairFile)
	if err == nil {
		pair, err = c.renewer.KeyPair(pair, time.Now(), c.readSecrets)
	}
	c.changes.Report(err)
	c.failed.Store(err != nil)
	return pair
}

func (c *ownCertificate) readSecrets() (secure.Secrets, error) {
	text, err := c.secrets.Do(context.Background(), func() ([]byte, error) { return source.ReadFile(c.secretsFile) })
	if err != nil {
		return secure.Secrets{}, err
	}
	return secure.ParseSecrets(string(text))
}
