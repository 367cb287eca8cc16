package simdemo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/test/chaos"
	"github.com/quorate/quorate/internal/test/inbox"
)

// Addresses are the URLs of the pages.
type Addresses struct {
	Nodes    []string
	Messages string
	Taken    []int // ports of other programs, in whose place the demo uses free ones
}

// listenForPages opens the ports that the demo with real daemons has for the same pages.
func (s *server) listenForPages(all *endpoints, first int) (err error) {
	s.port = first
	listen := func(offset int, h http.Handler) (string, error) {
		port := 0
		if first != 0 {
			port = first + offset
		}
		l, err := net.Listen("tcp4", fmt.Sprint("127.0.0.1:", port))
		if errors.Is(err, syscall.EADDRINUSE) {
			s.addresses.Taken = append(s.addresses.Taken, port)
			l, err = net.Listen("tcp4", "127.0.0.1:0")
		}
		if err != nil {
			return "", fmt.Errorf("%w (choose other ports with --port)", err)
		}
		all.add(l, h)
		return "http://" + l.Addr().String() + "/", nil
	}
	var links []string
	nodes := s.cluster.Nodes()
	for i, n := range nodes {
		address, err := listen(i+1, s.exporter(n.Name))
		if err != nil {
			return err
		}
		s.addresses.Nodes = append(s.addresses.Nodes, address)
		links = append(links, "http://"+n.Address+":9921/", address)
		links = append(links, `data-page="`+n.Name+`"`, `href="`+address+`"`)
	}
	s.links = strings.NewReplacer(links...)
	s.addresses.Messages, err = listen(len(nodes)+2, inbox.Handler(func() (inbox.Page, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return inbox.Page{Cluster: chaos.DemoCluster, Note: "In this demo, " + Note, Messages: s.messages()}, nil
	}))
	return err
}

// exporter serves the pages of a node. It makes each answer in memory, so that a slow client does not stop the cluster.
func (s *server) exporter(node string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := httptest.NewRecorder()
		err := s.withCluster(r.Context(), func(ctx context.Context) error {
			pages, err := s.cluster.Exporter(node)
			if err != nil {
				return err
			}
			plain := r.Clone(ctx)
			plain.Header.Del("X-Prometheus-Scrape-Timeout-Seconds") // a collector would outlast the lock
			plain.Header.Del("Accept-Encoding")                     // the links are replaced
			pages.ServeHTTP(answer, plain)
			return nil
		})
		if err != nil {
			w.Header().Set("Refresh", "5")
			http.Error(w, "demo: "+err.Error(), http.StatusServiceUnavailable)
			return
		}
		maps.Copy(w.Header(), answer.Header())
		w.Header().Del("Content-Length")
		w.WriteHeader(answer.Code)
		_, _ = s.links.WriteString(w, answer.Body.String()) // the client has left
	})
}

// messages returns all messages, with links that open on this machine. The caller has the lock.
func (s *server) messages() []inbox.Message {
	all := s.cluster.Messages()
	for i, m := range all {
		sender := slices.IndexFunc(s.cluster.Nodes(), func(n chaos.DemoNode) bool { return n.Name == m.Node })
		all[i].Body = strings.ReplaceAll(s.links.Replace(m.Body), "http://127.0.0.1:9921/", s.addresses.Nodes[sender])
	}
	return all
}
