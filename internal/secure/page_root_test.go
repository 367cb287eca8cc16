package secure

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/netip"
	"reflect"
	"testing"
	"time"
)

// opens reports whether a browser that has imported the first certificate of a file accepts the certificate that a page presents.
func opens(t *testing.T, imported []byte, p Page, host string) bool {
	t.Helper()
	presented, err := new(Renewer).KeyPair(p.KeyPair, time.Now(), func() (Secrets, error) { return ParseSecrets(string(p.Secrets)) })
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(presented, presented)
	if err != nil {
		t.Fatal(err)
	}

	first, _ := pem.Decode(imported)
	options := x509.VerifyOptions{DNSName: host, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	options.Roots.AppendCertsFromPEM(pem.EncodeToMemory(first))
	options.Intermediates.AppendCertsFromPEM(certificatesText(pair.Certificate[1:]...))
	_, err = pair.Leaf.Verify(options)
	return err == nil
}

func TestOneRootServesAllPagesAndEachEarlierCAStillServesItsOwn(t *testing.T) {
	monitor := Node{Name: "monitor", Addr: netip.MustParseAddr("192.0.2.7")}
	must := func(p Page, err error) Page {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	join := func(r Root, pages ...Page) Root {
		t.Helper()
		r, err := r.Joining(pages, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	hq := must(Page{}.Completed("hq", monitor, time.Now()))
	lab := must(Page{}.Completed("lab", monitor, time.Now()))
	twin := must(must(Page{}.WithCAOf(hq)).Completed("twin", monitor, time.Now()))
	if root := join(nil, hq, twin); root != nil || !reflect.DeepEqual(must(hq.Under(root)), hq) || !opens(t, hq.CA, twin, "monitor") {
		t.Error("pages with the same CA need a root")
	}

	root := join(nil, hq, lab)
	imported := must(hq.Under(root)).CA
	if again := join(root, lab, twin, hq); !reflect.DeepEqual(again, root) {
		t.Error("a root that has signed each CA is replaced")
	}

	third := must(Page{}.Completed("third", monitor, time.Now()))
	later := join(root, hq, lab, third)
	for _, p := range []Page{hq, lab, twin} {
		joined := must(must(p.Under(root)).Under(later))
		for name, ca := range map[string][]byte{"its own CA": p.CA, "the first root": imported, "the second root": must(third.Under(later)).CA} {
			if !opens(t, ca, joined, "192.0.2.7") {
				t.Errorf("%s does not open a page", name)
			}
		}
		if kept := must(must(joined.Completed("hq", monitor, time.Now())).Under(later)); !reflect.DeepEqual(kept, joined) {
			t.Error("a later run changes the page")
		}
	}

	for _, signed := range root.certificates()[1:] {
		if !reflect.DeepEqual(signed.PermittedDNSDomains, []string{ServerName, "monitor"}) || len(signed.PermittedIPRanges) != 1 || !signed.MaxPathLenZero {
			t.Errorf("under the root, %s can sign for other machines", signed.Subject)
		}
	}
}
