package pve

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestACheckOfACertificateCoversNothingElse(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	leaf, cas := [32]byte{1}, []byte("CA")
	var lasting, expiring lastCheck
	lasting.remember("pve1", leaf, cas, []*x509.Certificate{{NotAfter: now.AddDate(1, 0, 0)}}, now)
	expiring.remember("pve1", leaf, cas, []*x509.Certificate{{NotAfter: now.AddDate(1, 0, 0)}, {NotAfter: now.Add(time.Minute)}}, now)

	if !lasting.covers("pve1", leaf, cas, now.Add(59*time.Minute)) || !expiring.covers("pve1", leaf, cas, now) {
		t.Error("the same certificate is checked again")
	}

	for what, isCovered := range map[string]bool{
		"no check":              new(lastCheck).covers("", [32]byte{}, nil, now),
		"another host":          lasting.covers("pve2", leaf, cas, now),
		"another certificate":   lasting.covers("pve1", [32]byte{2}, cas, now),
		"another CA file":       lasting.covers("pve1", leaf, []byte("other"), now),
		"no CA file":            lasting.covers("pve1", leaf, nil, now),
		"an hour later":         lasting.covers("pve1", leaf, cas, now.Add(time.Hour)),
		"a clock that is reset": lasting.covers("pve1", leaf, cas, now.Add(-time.Second)),
		"an expired CA":         expiring.covers("pve1", leaf, cas, now.Add(time.Minute)),
	} {
		if isCovered {
			t.Errorf("%s: the certificate is trusted without a check", what)
		}
	}
}
