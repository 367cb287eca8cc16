package exporter

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	dto "github.com/prometheus/client_model/go"
	"go.yaml.in/yaml/v3"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/source/qemu"
	"github.com/quorate/quorate/internal/test/exposition"
)

// fill gives everything in v a value that is not zero.
func fill(v reflect.Value, n *int) {
	*n++
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		if v.Type().Elem().Kind() == reflect.Struct { // others point to 0, which is not nil
			fill(v.Elem(), n)
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			v.Set(reflect.ValueOf(time.Unix(int64(*n), 5).UTC()))
			return
		}
		for i := range v.NumField() {
			fill(v.Field(i), n)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		for i := range 2 {
			fill(v.Index(i), n)
		}
	case reflect.Map:
		key, elem := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(key, n)
		fill(elem, n)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, elem)
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("s" + strconv.Itoa(*n))
	case reflect.Float64:
		v.SetFloat(float64(*n) / 2)
	case reflect.Int, reflect.Int64:
		v.SetInt(int64(*n))
	default:
		v.SetUint(uint64(*n % 200))
	}
}

func TestResponsesAreCompleteAfterTheTransfer(t *testing.T) {
	for _, v := range []any{
		&machine{}, &topology{}, &qemu.View{}, &dropin{}, &corosync.Snapshot{}, &hawatch.View{}, &watch.TaskCounts{},
		&pve.Members{}, &map[pve.GuestID]bool{}, &pve.Trusted{}, &ceph.Access{}, &[]hardware.Disk{}, &hardware.Pools{}, &[]watch.GuestSchedule{},
		&bootwatch.View{}, &watch.BackupRuns{}, &watch.BackupSetup{},
	} {
		n := 0
		fill(reflect.ValueOf(v).Elem(), &n)
		var b bytes.Buffer
		if err := gob.NewEncoder(&b).Encode(v); err != nil {
			t.Errorf("%T: %v", v, err)
			continue
		}
		got := reflect.New(reflect.TypeOf(v).Elem())
		if err := gob.NewDecoder(&b).DecodeValue(got); err != nil {
			t.Errorf("%T: %v", v, err)
		}
		if d := cmp.Diff(v, got.Interface()); d != "" {
			t.Errorf("%T (-sent +received):\n%s", v, d)
		}
	}
}

func TestMetricsOfQEMURequestsAreTransferred(t *testing.T) {
	durations, requests := collector.NewQMPDurations(), &dto.Metric{}
	durations.Observe(0.001)
	if err := durations.Write(requests); err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(collector.Migrations{Busy: 1, Requests: requests}); err != nil {
		t.Fatal(err)
	}
	var got collector.Migrations
	if err := gob.NewDecoder(&b).Decode(&got); err != nil {
		t.Fatal(err)
	}
	collect, err := collector.MigrationSpec().New(collector.Sources{Migrations: func(context.Context) (collector.Migrations, error) { return got, nil }})
	if err != nil {
		t.Fatal(err)
	}
	m, err := exposition.Gather(t, collect)
	busy, known := m.Series["quorate_qmp_busy_total"]
	timeouts, zero := m.Series["quorate_qmp_timeouts_total"]
	if err != nil || !known || !zero || busy != 1 || timeouts != 0 || m.Series["quorate_qmp_sample_duration_seconds_count"] != 1 {
		t.Errorf("%v, got %v", err, m.Series)
	}
}

func TestTheWebConfigurationHasItsFilesInIt(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	write("c.pem", "CERTIFICATE")
	key := write("k.pem", "KEY")
	const hash = "$2b$04$9TfO14DRNpd5n5pzCRLBhua9vS0HCqJZWjGuKEWKG4WcBeyutGb9C"
	w := webConfig{path: write("web.yml", "tls_server_config:\n  cert_file: c.pem\n  key_file: "+key+"\n  min_version: TLS13\nbasic_auth_users:\n  a: "+hash+"\n")}
	got, err := w.read()
	const want = "basic_auth_users:\n    a: " + hash + "\ntls_server_config:\n    cert: CERTIFICATE\n    key: KEY\n    min_version: TLS13\n"
	if err != nil || string(got) != want {
		t.Errorf("%v\n%s", err, got)
	}
	// The Prometheus of the pager can log in with a password from the authkey.
	w.authkey = write("authkey", "key of the cluster")
	if got, err = w.read(); err != nil {
		t.Fatal(err)
	}
	var config struct {
		Users map[string]string `yaml:"basic_auth_users"`
	}
	if err := yaml.Unmarshal(got, &config); err != nil {
		t.Fatal(err)
	}
	password := secure.PagerPassword(fmt.Sprintf("%x", sha256.Sum256([]byte("key of the cluster"))))
	if err := bcrypt.CompareHashAndPassword([]byte(config.Users[secure.PagerUser]), []byte(password)); err != nil || config.Users["a"] != hash {
		t.Errorf("%v, users %v", err, config.Users)
	}
	if again, _ := w.read(); !bytes.Equal(again, got) {
		t.Error("the configuration differs each time")
	}

	if _, err := (&webConfig{path: write("bad.yml", "tls_server_config:\n  cert_file: none.pem\n")}).read(); err == nil || !strings.Contains(err.Error(), "none.pem") {
		t.Errorf("%v", err)
	}
}

func TestTheAPICanListenOnOneAddress(t *testing.T) {
	for config, want := range map[string]string{
		"":                                "127.0.0.1",
		"ALLOW_FROM=\"10.0.0.0/8\"\n":     "127.0.0.1",
		"#LISTEN_IP=\"192.0.2.1\"\n":      "127.0.0.1",
		"LISTEN_IP=\"0.0.0.0\"\n":         "127.0.0.1",
		"LISTEN_IP=\"::\"\n":              "127.0.0.1",
		"X=1\nLISTEN_IP=\"192.0.2.1\"\n":  "192.0.2.1",
		"LISTEN_IP='fe80::1%vmbr0'\n":     "fe80::1%25vmbr0",
		"LISTEN_IP=2001:db8::1\nPOLICY=1": "2001:db8::1",
	} {
		if got := listenIP(config); got != want {
			t.Errorf("%q: %s, want %s", config, got, want)
		}
	}
}

func TestCertificatesOfSingleNodesAreTrustedBesideTheCA(t *testing.T) {
	block := func(kind, text string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte(text)}))
	}
	etc := t.TempDir()
	f := &PVEConfig{Etc: etc, CAFile: filepath.Join(etc, "pve-root-ca.pem")}
	if got, err := f.trusted(); err != nil || got.CAs != nil || got.Servers != nil {
		t.Errorf("without a CA: %q, %v; want the CAs of the system", got, err)
	}
	for name, text := range map[string]string{
		"pve-root-ca.pem":             block("CERTIFICATE", "cluster"),
		"nodes/pve1/pve-ssl.pem":      block("CERTIFICATE", "pve1 by the cluster"),
		"nodes/pve1/pveproxy-ssl.pem": "pve1.example.com\r\n" + block("CERTIFICATE", "pve1") + block("CERTIFICATE", "its CA"),
		"nodes/pve2/pve-ssl.pem":      block("CERTIFICATE", "pve2 by the cluster"),
		"nodes/pve3/pveproxy-ssl.pem": block("PRIVATE KEY", "secret") + block("CERTIFICATE", "pve3"),
		"nodes/pve4/pveproxy-ssl.pem": "",
	} {
		name = filepath.Join(etc, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	trusted, err := f.trusted()
	got := []string{string(trusted.CAs)}
	for b, rest := pem.Decode(trusted.Servers); b != nil; b, rest = pem.Decode(rest) {
		got = append(got, b.Type+" "+string(b.Bytes))
	}
	if want := []string{block("CERTIFICATE", "cluster"), "CERTIFICATE pve1 by the cluster", "CERTIFICATE pve1", "CERTIFICATE pve2 by the cluster", "CERTIFICATE pve3"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("trusted %q (%v), want %q", got, err, want)
	}
}
