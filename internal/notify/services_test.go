package notify

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestServiceWithACertificateOfAnOwnCA(t *testing.T) {
	service := httptest.NewTLSServer(http.NotFoundHandler())
	defer service.Close()
	r := &Sender{Client: http.DefaultClient}
	err := r.Send(t.Context(), Address{URL: "ntfy://" + service.Listener.Addr().String() + "/home"}, Notification{})
	if err == nil || !strings.Contains(err.Error(), "update-ca-certificates") {
		t.Error(err)
	}
}
