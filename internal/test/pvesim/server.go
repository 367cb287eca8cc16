package pvesim

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"strings"
	"time"
)

const apiPort = "8006"

// Call is one request that the cluster received.
type Call struct {
	Node     int // that received it
	Method   string
	Path     string // below /api2/json
	Query    string
	Status   int
	Identity string // "root@pam", "user@pve!token", "" when not authenticated

	Route           string // Path as in the schema, such as /nodes/{node}/status; "" if the request was refused before that was known
	IsForwarded     bool   // another node has answered
	IsNewConnection bool   // it is the first request of its connection
}

// reply is an answer before it is sent.
type reply struct {
	status int
	reason string
	body   []byte
	after  int   // seconds; Options.DelayScale applies
	fault  *Rule // changes how the answer is sent

	closes bool // the connection ends with it
}

// startAPI opens the port of the node's API. The cluster is locked.
func (n *node) startAPI() error {
	l, err := n.c.opt.Listen(n.id)
	if err != nil {
		return fmt.Errorf("%s cannot listen: %w", n.name, err)
	}
	api := &http.Server{
		Handler: http.HandlerFunc(n.serveHTTP), BaseContext: func(net.Listener) context.Context { return n.c.ctx },
		ErrorLog: log.New(io.Discard, "", 0), // failed TLS handshakes are part of the tests

		ConnContext: withRequestCount,
	}
	config := &tls.Config{
		GetCertificate: n.nextCertificate, MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}, // pveproxy has no HTTP/2
		CurvePreferences: []tls.CurveID{tls.X25519}, // the default costs more time than all answers
	}
	if n.c.opt.RealConnections {
		api.IdleTimeout = idleTimeout
		config.SessionTicketsDisabled = true // each worker of pveproxy has its own keys, so most tickets are useless
		config.CurvePreferences = nil
	}

	secure := tls.NewListener(l, config)
	n.stopAPI = func() { // cuts open connections too, as a power loss does
		_ = l.Close() // the port is free at once
		_ = api.Close()
	}
	n.c.wg.Go(func() { _ = api.Serve(secure) }) // it ends with stopAPI
	return nil
}

// serveHTTP answers one request to the node's API.
func (n *node) serveHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, 1<<20))
	if err != nil {
		panic(http.ErrAbortHandler) // it closes the connection
	}
	r := n.answer(req, string(body))
	if r.fault == nil {
		r.fault = &Rule{}
	}
	wait := time.NewTimer(time.Duration(float64(r.after)*n.c.opt.DelayScale*float64(time.Second)) + r.fault.Slow)
	defer wait.Stop()
	if r.fault.Hang {
		wait.Stop()
	}
	select {
	case <-wait.C:
	case <-req.Context().Done():
	}
	if req.Context().Err() != nil || r.fault.CloseBefore || r.fault.LoseReply {
		panic(http.ErrAbortHandler)
	}
	r.send(w)
}

// send writes an answer. A refusal has its text in the reason of the status line, which net/http cannot send, so it is
// written by hand and ends the connection.
func (r reply) send(w http.ResponseWriter) {
	if r.reason != "" {
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return // the client is gone
		}
		defer conn.Close()
		_, _ = fmt.Fprintf(conn, "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Type: application/json;charset=UTF-8\r\nContent-Length: %d\r\n\r\n%s",
			r.status, strings.ReplaceAll(r.reason, "\r", " "), len(r.body), r.body)
		return
	}
	w.Header().Set("Content-Type", "application/json;charset=UTF-8")
	w.Header().Set("Content-Length", fmt.Sprint(len(r.body)))
	if r.closes {
		w.Header().Set("Connection", "close")
	}
	w.WriteHeader(r.status)
	if r.fault.Truncate {
		r.body = r.body[:len(r.body)/2] // net/http then closes the connection
	}
	_, _ = w.Write(r.body) // the client may be gone
}

// KeptCalls limits the requests that a cluster remembers, because a demo runs for days.
const KeptCalls = 20000

func (c *Cluster) record(r Call) { c.calls = append(c.calls[max(0, len(c.calls)-KeptCalls):], r) }

// Calls returns the last requests, oldest first.
func (c *Cluster) Calls() []Call {
	return read(c, func() []Call { return append([]Call(nil), c.calls...) })
}

type certificate struct {
	tls         tls.Certificate
	fingerprint string // SHA-256, upper case, colons: what "pve_fp" and "ssl_fingerprint" hold
}

// sign makes a certificate. Without an issuer it signs itself.
func sign(template x509.Certificate, issuer *certificate) *certificate {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template.SerialNumber = big.NewInt(time.Now().UnixNano())
	template.NotBefore, template.NotAfter = time.Unix(0, 0), time.Now().AddDate(20, 0, 0) // the simulation's clock may be in any year
	parent, signer := &template, any(key)
	if issuer != nil {
		parent, signer = issuer.tls.Leaf, issuer.tls.PrivateKey
	}
	der := must(x509.CreateCertificate(rand.Reader, &template, parent, &key.PublicKey, signer))
	sum := sha256.Sum256(der)
	return &certificate{
		tls:         tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: must(x509.ParseCertificate(der))},
		fingerprint: strings.ReplaceAll(fmt.Sprintf("% X", sum[:]), " ", ":"),
	}
}

func newAuthority() *certificate {
	return sign(x509.Certificate{
		Subject: pkix.Name{
			CommonName: "Proxmox Virtual Environment", OrganizationalUnit: []string{rand.Text()}, Organization: []string{"PVE Cluster Manager CA"},
		},
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, nil)
}

// CAPEM is the certificate of the CA that signed every node's first certificate.
func (c *Cluster) CAPEM() []byte { return []byte(c.ca.pem()) }

func (c *certificate) pem() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.tls.Certificate[0]}))
}

// ReplaceCA gives the cluster a new CA, as a failed join can. The members keep their certificates.
func (c *Cluster) ReplaceCA() { c.update(func() { c.newCA = newAuthority() }) }

// authority is the CA in /etc/pve of the node.
func (n *node) authority() *certificate {
	return choose(n.c.newCA != nil && n.inCluster(), n.c.newCA, n.c.ca)
}

// certificateOwner returns the node whose certificate is a file below /etc/pve, or nil.
func (n *node) certificateOwner(below string) *node {
	if below == "local/pve-ssl.pem" {
		return n
	}
	return first(n.mates(), func(m *node) bool { return below == "nodes/"+m.name+"/pve-ssl.pem" && m.own() == n.own() })
}

// newCertificate makes the certificate of the node's API.
func (n *node) newCertificate() *certificate {
	return sign(x509.Certificate{
		Subject:     pkix.Name{CommonName: n.name + ".lab", Organization: []string{"Proxmox Virtual Environment"}},
		DNSNames:    []string{"localhost", n.name, n.name + ".lab"},
		IPAddresses: []net.IP{n.c.opt.Addresses[n.id-1], n.ip, net.IPv4(127, 0, 0, 1)},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, n.authority())
}

// nextCertificate is the one for the next connection to the API.
func (n *node) nextCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return read(n.c, func() *tls.Certificate {
		if n.oldCert != nil && !n.showsNewCert() {
			return &n.oldCert.tls
		}
		return &n.cert.tls
	}), nil
}

// showsNewCert reports whether this connection gets the new certificate of a joiner: not before pveproxy has read it, then in turn.
func (n *node) showsNewCert() bool {
	if n.locked || n.c.now.Before(n.turnsUntil) {
		n.turn++
		return !n.locked && n.turn%2 == 0
	}
	n.oldCert = nil
	return true
}

// renewCert replaces the certificate of the node by one of the cluster.
func (n *node) renewCert() { n.oldCert, n.cert = n.cert, n.newCertificate() }
