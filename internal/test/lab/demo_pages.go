package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

const demoName = "demo"

// ErrNoDemo means that a lab was not started as a demo.
var ErrNoDemo = errors.New("this lab is no demo (remove it with quorate-lab down, then run make demo)")

// DemoPages are the addresses of a demo on the machine, as HOST:PORT.
type DemoPages struct {
	Prometheus   string   // of the first pager that runs
	Status       []string // of each node
	Alertmanager string   // of the first pager that runs
	Messages     string
}

func (l *Lab) demoPagesPath() string { return filepath.Join(l.NodeDir(0), "demo.json") }

// DemoPages returns the addresses of the demo, or ErrNoDemo.
func (l *Lab) DemoPages() (DemoPages, error) {
	pages, err := readJSON[DemoPages](l.demoPagesPath())
	if errors.Is(err, fs.ErrNotExist) {
		err = ErrNoDemo
	}
	return pages, err
}

// serveDemo is a role: it is the mail server of each node, and publishes the messages and the pages of the nodes on the machine,
// from firstPort on.
func serveDemo(ctx context.Context, l *Lab, firstPort string, ready func()) error {
	port, err := strconv.Atoi(firstPort)
	if err != nil {
		return err
	}
	var servers sync.WaitGroup
	defer servers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var errs []error
	// serve returns the address that it has got.
	serve := func(node int, address string, handle func(net.Listener)) string {
		listener, err := l.Listen(ctx, node, "tcp4", address)
		if err != nil {
			errs = append(errs, err)
			return ""
		}
		context.AfterFunc(ctx, func() { _ = listener.Close() })
		servers.Go(func() { handle(listener) })
		return listener.Addr().String()
	}
	publish := func(handle func(net.Listener)) string {
		address := fmt.Sprint("127.0.0.1:", port)
		if port != 0 {
			port++
		}
		return serve(0, address, handle)
	}
	var pages DemoPages
	pages.Prometheus = publish(l.forwarder(ctx, prometheusAddress, l.Nodes()...))
	for _, node := range l.Nodes() {
		pages.Status = append(pages.Status, publish(l.forwarder(ctx, exporterAddress, node)))
		serve(node, mailAddress, eachConnection(func(conn net.Conn) { l.receiveMail(node, conn) }))
	}
	pages.Alertmanager = publish(httpServer(http.HandlerFunc(l.forwardToAlertmanager)))
	pages.Messages = publish(httpServer(l.messagePage()))
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%w (choose other ports with --port)", errs[0])
	}
	if err := writeJSON(l.demoPagesPath(), pages); err != nil {
		return err
	}
	ready()
	<-ctx.Done()
	return nil
}

// httpServer returns a server that runs until its listener is closed.
func httpServer(handler http.Handler) func(net.Listener) {
	return func(listener net.Listener) {
		server := &http.Server{Handler: handler, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second}
		_ = server.Serve(listener) // the error is that the listener is closed
	}
}

// forwardToAlertmanager passes a request on to the first pager that accepts a connection. It adds the login of that pager, because the
// pages of the demo have none.
func (l *Lab) forwardToAlertmanager(w http.ResponseWriter, r *http.Request) {
	for _, node := range l.Nodes() {
		password, err := os.ReadFile(l.diskPath(node, pagerDir+"/password"))
		if err != nil {
			continue
		}
		conn, err := l.Dial(r.Context(), node, "tcp4", alertmanagerAddress)
		if err != nil {
			continue
		}

		proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: alertmanagerAddress})
		dial := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
		proxy.Transport = &http.Transport{DialContext: dial, DisableKeepAlives: true}
		r.SetBasicAuth("quorate-pager", string(password))
		proxy.ServeHTTP(w, r)
		_ = conn.Close() // the transport has usually closed it
		return
	}
	http.Error(w, "no pager runs", http.StatusBadGateway)
}

// forwarder returns a server that passes each connection on to an address, on the first of the nodes that accepts it. It does
// not read the data, so TLS works too.
func (l *Lab) forwarder(ctx context.Context, address string, nodes ...int) func(net.Listener) {
	return eachConnection(func(client net.Conn) {
		for _, node := range nodes {
			if server, err := l.Dial(ctx, node, "tcp4", address); err == nil {
				splice(ctx, client, server)
				return
			}
		}
	})
}

// eachConnection returns a server that runs until its listener is closed, and its connections have ended.
func eachConnection(handle func(net.Conn)) func(net.Listener) {
	return func(listener net.Listener) {
		var open sync.WaitGroup
		defer open.Wait()
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			open.Go(func() {
				defer conn.Close()
				handle(conn)
			})
		}
	}
}

// splice copies in both directions until one side or ctx ends. It closes both connections.
func splice(ctx context.Context, a, b net.Conn) {
	end := func() {
		_ = a.Close() // the error is that it is closed already
		_ = b.Close()
	}
	defer context.AfterFunc(ctx, end)()
	_ = each([][2]net.Conn{{a, b}, {b, a}}, func(pair [2]net.Conn) error { // an error ends the connection
		defer end()
		_, err := io.Copy(pair[0], pair[1])
		return err
	})
}
