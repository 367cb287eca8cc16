// Command floor does the least that an exporter with a token must do in a scrape. It sends five requests on one connection, decodes each
// answer once, and writes the series of a recorded page through gzip, with each number formatted again.
//
//	floor serve --web.listen-address=ADDRESS URL CA_FILE TOKEN_FILE PAGE_FILE
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/klauspost/compress/gzip"

	"github.com/quorate/quorate/internal/pve"
)

// A floor serves one scrape at a time.
type floor struct {
	url, token string
	client     *http.Client
	lines      []line

	resources struct{ Data []pve.Resource }
	body      bytes.Buffer
	text      []byte
	zip       *gzip.Writer
}

type line struct {
	head  string // a comment is only that
	value float64
}

func main() {
	f, err := newFloor(os.Args[3], os.Args[4], os.Args[5], os.Args[6])
	if err != nil {
		log.Fatal(err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/-/ready", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/metrics", f.scrape)
	go func() { log.Fatal(http.ListenAndServe(strings.TrimPrefix(os.Args[2], "--web.listen-address="), mux)) }()

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	<-ctx.Done()
}

func newFloor(url, caFile, tokenFile, pageFile string) (*floor, error) {
	ca, caErr := os.ReadFile(caFile)
	token, tokenErr := os.ReadFile(tokenFile)
	page, pageErr := os.ReadFile(pageFile)
	zip, zipErr := gzip.NewWriterLevel(nil, gzip.BestSpeed)
	if err := errors.Join(caErr, tokenErr, pageErr, zipErr); err != nil {
		return nil, err
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	f := &floor{url: url, token: string(token), zip: zip}
	f.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}

	for text := range strings.Lines(string(page)) {
		if strings.HasPrefix(text, "#") {
			f.lines = append(f.lines, line{head: text})
			continue
		}

		at := strings.LastIndexByte(text, ' ') + 1
		value, err := strconv.ParseFloat(strings.TrimSpace(text[at:]), 64)
		if err != nil {
			return nil, err
		}
		f.lines = append(f.lines, line{text[:at], value})
	}
	return f, nil
}

func (f *floor) scrape(w http.ResponseWriter, _ *http.Request) {
	// Ceph's status is last, because its answer closes the connection.
	for _, path := range []string{"cluster/resources", "cluster/ha/status/current", "cluster/ha/status/manager_status", "cluster/tasks", "nodes/pve1/ceph/status"} {
		if err := f.read(path); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
	}

	f.text = f.text[:0]
	for _, l := range f.lines {
		f.text = append(f.text, l.head...)
		if l.head[0] != '#' {
			f.text = append(strconv.AppendFloat(f.text, l.value, 'g', -1, 64), '\n')
		}
	}

	f.body.Reset()
	f.zip.Reset(&f.body)
	_, _ = f.zip.Write(f.text) // a buffer does not fail
	_ = f.zip.Close()
	w.Header().Set("Content-Encoding", "gzip")
	_, _ = io.Copy(w, &f.body) // the benchmark checks the page
}

func (f *floor) read(path string) error {
	req, err := http.NewRequest(http.MethodGet, f.url+"/api2/json/"+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "PVEAPIToken="+f.token)
	res, err := f.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, res.Status)
	}

	f.body.Reset()
	if _, err := f.body.ReadFrom(res.Body); err != nil {
		return err
	}
	if path == "cluster/resources" {
		return json.Unmarshal(f.body.Bytes(), &f.resources)
	}
	return json.Unmarshal(f.body.Bytes(), new(struct{}))
}
