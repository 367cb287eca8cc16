package server

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/prometheus/exporter-toolkit/web"
)

// listenAndServe is that of exporter-toolkit, with the redirect of Config.RedirectsToHTTPS.
func (s *Server) listenAndServe(flags *web.FlagConfig) error {
	if !s.cfg.RedirectsToHTTPS {
		return web.ListenAndServe(&s.http, flags, s.cfg.Log)
	}

	var listeners []net.Listener
	for _, address := range *flags.WebListenAddresses {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return err
		}
		defer listener.Close()
		listeners = append(listeners, redirectingListener{listener})
	}
	return web.ServeMultiple(listeners, &s.http, flags, s.cfg.Log)
}

// A redirectingListener is for a server with TLS. It sends a browser from an http:// link to the same one with https://. A program still
// gets the error of net/http, so that nobody keeps one that sends its password without TLS.
type redirectingListener struct{ net.Listener }

func (l redirectingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &redirectingConn{Conn: conn}, nil
}

type redirectingConn struct {
	net.Conn
	hasRead bool
}

var errRedirected = errors.New("a browser has used HTTP, and was sent to HTTPS")

// Read is first called by the handshake of TLS, whose deadline also limits the redirect.
func (c *redirectingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	isFirst := !c.hasRead
	c.hasRead = true
	if !isFirst || !bytes.HasPrefix(p[:n], []byte("GET /")) {
		return n, err
	}

	r, invalid := http.ReadRequest(bufio.NewReader(io.MultiReader(bytes.NewReader(p[:n]), io.LimitReader(c.Conn, maxHeader))))
	if invalid != nil || r.Host == "" || !strings.Contains(r.Header.Get("Accept"), "text/html") {
		return n, err
	}
	const answer = "HTTP/1.1 307 Temporary Redirect\r\nLocation: https://%s%s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
	_, err = fmt.Fprintf(c.Conn, answer, r.Host, r.URL.RequestURI())
	return 0, errors.Join(errRedirected, err)
}
