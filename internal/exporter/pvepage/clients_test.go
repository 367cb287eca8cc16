package pvepage

import (
	"log/slog"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestEachTargetHasOneClient(t *testing.T) {
	m := Module{Auth: pve.Auth{TokenID: "a@pve!b", TokenSecret: pve.NewSecret("c")}}
	h, err := New(Config{Modules: Modules{"default": m, "backup": m}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	get := func(module, host string) (*targetClient, error) { return h.client(login{module, target{host, 8006}}) }
	first, err := get("default", "pve1")
	if err != nil {
		t.Fatal(err)
	}
	if again, err := get("default", "pve1"); err != nil || again != first {
		t.Errorf("another client for the same target (%v)", err)
	}
	if other, err := get("backup", "pve1"); err != nil || other == first {
		t.Errorf("the same client for another login (%v)", err)
	}
	if err := h.Close(); err != nil || len(h.clients) != 2 {
		t.Errorf("%d clients were opened (%v)", len(h.clients), err)
	}
	if _, err := get("default", "pve2"); err == nil {
		t.Error("a client was opened after the end")
	}
}
