// Package pbssim simulates the part of Proxmox Backup Server that lists backups, in the versions 3 and 4. It follows the source of 3.2.4
// and 4.2: the login with a token, the rights, the lists of one namespace, and their errors. It has no other request.
//
// It leaves out the delay of 3 s before a status 401, groups of users, and the compression of answers.
package pbssim

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"math/big"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// A Version is a major version of Proxmox Backup Server.
type Version int

// The versions.
const (
	V3 Version = 3
	V4 Version = 4
)

// A Server is a simulated Proxmox Backup Server. It is safe for concurrent use.
type Server struct {
	version Version
	http    *http.Server

	mu          sync.Mutex
	certificate tls.Certificate
	isOff       bool
	datastores  map[string]*datastore
	users       map[string]bool
	secrets     map[string]string           // by token
	acl         map[string]map[string][]ace // by path, and by user or token
	requests    int
	sentBytes   int
}

// New returns a server without datastores and users. It listens on l with a new self-signed certificate, until Close.
func New(v Version, l net.Listener) *Server {
	s := &Server{
		version: v, certificate: newCertificate(),
		datastores: map[string]*datastore{}, users: map[string]bool{"root@pam": true}, secrets: map[string]string{}, acl: map[string]map[string][]ace{},
	}
	s.http = &http.Server{Handler: s, ErrorLog: log.New(io.Discard, "", 0), ReadHeaderTimeout: time.Minute}

	config := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.isOff {
			return nil, net.ErrClosed
		}
		return new(s.certificate), nil
	}}
	go func() { _ = s.http.Serve(tls.NewListener(l, config)) }() // until Close
	return s
}

// Close ends the server.
func (s *Server) Close() { _ = s.http.Close() }

func newCertificate() tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{Organization: []string{"Proxmox Backup Server"}, CommonName: "pbs"},
		DNSNames:     []string{"localhost", "pbs"},
		NotBefore:    time.Now(),
		NotAfter:     time.Now().AddDate(1000, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		panic(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// Fingerprint returns that of the certificate, as a storage has it.
func (s *Server) Fingerprint() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.ReplaceAll(fmt.Sprintf("% x", sha256.Sum256(s.certificate.Certificate[0])), " ", ":")
}

// ReplaceCertificate gives the server a new certificate.
func (s *Server) ReplaceCertificate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.certificate = newCertificate()
}

// SetOff makes each new connection fail before its first request, or ends that.
func (s *Server) SetOff(isOff bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isOff = isOff
}

// Traffic returns the number of requests so far, and the bytes of their answers.
func (s *Server) Traffic() (requests, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests, s.sentBytes
}

// A refusal is an error with its status. Each other error of a request has the status 400 (error_to_response in proxmox-rest-server).
type refusal struct {
	status int
	text   string
}

func (r refusal) Error() string { return r.text }

// ServeHTTP answers a request. An error is plain text, although its content type is that of JSON.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	data, err := s.answer(r)

	status := http.StatusOK
	var body []byte
	if own, hasStatus := err.(refusal); hasStatus {
		status, body = own.status, []byte(own.text)
	} else if err != nil {
		status, body = http.StatusBadRequest, []byte(err.Error())
	} else {
		body = fmt.Appendf(nil, `{"data":%s}`, data)
	}
	s.requests++
	s.sentBytes += len(body)
	s.mu.Unlock()

	w.Header().Set("Content-Type", "application/json;charset=UTF-8")
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client has left
}

func (s *Server) answer(r *http.Request) (json.RawMessage, error) {
	token, err := s.logIn(r.Header.Get("Authorization"))
	if err != nil {
		return nil, err
	}

	path := strings.TrimPrefix(r.URL.Path, "/api2/json")
	store, isOfStore := strings.CutPrefix(path, "/admin/datastore/")
	store, isList := strings.CutSuffix(store, "/snapshots")
	switch {
	case r.Method != http.MethodGet:
	case path == "/access/permissions":
		if err := checkParameters(r.URL.Query(), "path"); err != nil {
			return nil, err
		}
		return json.Marshal(s.permissions(token, r.URL.Query().Get("path")))
	case isOfStore && isList:
		if err := checkParameters(r.URL.Query(), "ns", "backup-type", "backup-id"); err != nil {
			return nil, err
		}
		items, err := s.listSnapshots(token, store, r.URL.Query())
		if err != nil {
			return nil, err
		}
		return json.Marshal(items)
	}
	return nil, refusal{http.StatusNotFound, "Path '" + r.URL.Path + "' not found."}
}

func checkParameters(query url.Values, allowed ...string) error {
	for _, name := range slices.Sorted(maps.Keys(query)) {
		if !slices.Contains(allowed, name) {
			return fmt.Errorf("parameter verification failed - '%s': schema does not allow additional properties", name)
		}
	}
	return nil
}
