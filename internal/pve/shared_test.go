package pve

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"
)

func TestAnImpatientCallerTakesNothingFromTheOthers(t *testing.T) {
	a := newAuthority(t)
	cl := a.client(t, nil, a.serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(50 * time.Millisecond) // the time that a node needs
		reply(goodStatus)(w, r)
	})))
	for range 10 {
		for _, patience := range []time.Duration{0, time.Millisecond, 20 * time.Millisecond} {
			_, _ = cl.ClusterStatus(within(t, patience)) // it may find an answer that others asked for
		}
		if _, err := cl.ClusterStatus(patient(t)); err != nil {
			t.Fatalf("who had time: %v", err)
		}
	}
	if s := cl.Status(); !s.Up || s.Stuck != 0 {
		t.Errorf("%+v", s)
	}
}

func TestACAAndATokenThatComeLaterArePickedUp(t *testing.T) {
	a := newAuthority(t)
	var there atomic.Bool
	cl := a.client(t, func(c *Config) {
		c.TLS = TLSConfig{ReadTrusted: func(context.Context) (Trusted, error) {
			if there.Load() {
				return Trusted{CAs: a.PEM}, nil
			}
			return Trusted{}, nil
		}}
		c.Auth = Auth{ReadToken: func(context.Context) (string, error) { return "a@pve!t=secret", nil }}
	}, a.serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "PVEAPIToken=a@pve!t=secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		reply(goodStatus)(w, r)
	})))
	if _, err := cl.ClusterStatus(patient(t)); !IsKind(err, TLS) {
		t.Errorf("a certificate that nobody knows is believed: %v", err)
	}
	there.Store(true)
	if _, err := cl.ClusterStatus(patient(t)); err != nil {
		t.Errorf("the CA has come: %v", err)
	}
}

func TestAnAnswerEndsTheFailuresOfRefusedConnections(t *testing.T) {
	for kind, isUp := range map[Kind]bool{Refused: true, Dial: false, Truncated: false, Unauthorized: false} {
		a := newAuthority(t)
		cl := a.client(t, nil, a.serve(t, reply(goodStatus)))
		fail := func() {
			_ = cl.sendAndCount(t.Context(), http.MethodGet, "/version", func(context.Context) error { return &Error{Kind: kind} })
		}

		_ = cl.sendAndCount(t.Context(), http.MethodGet, "/nodes", func(context.Context) error { fail(); return nil })
		if cl.Status().Up {
			t.Errorf("%s: up after the answer to a request from before the failure", kind)
		}

		if _, err := cl.ClusterStatus(patient(t)); err != nil || cl.Status().Up != isUp {
			t.Errorf("%s: want up = %t after a later request; error: %v", kind, isUp, err)
		}
	}
}
