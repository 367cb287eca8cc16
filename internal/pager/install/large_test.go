package install

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// With Debian's Alertmanager. Without a limit, the webhook of this group would have 10 MB.
func TestAGroupOfThousandsOfAlertsIsSent(t *testing.T) {
	people := &inbox{}
	hook := httptest.NewServer(people)
	defer hook.Close()
	c := config(t, "generic+"+hook.URL+"/?template=json")
	c.Pagers = c.Pagers[:1]
	n := startNode(t, c, c.Pagers[0], http.DefaultClient)
	poll.Until(t, "Alertmanager", func() bool {
		_, err := n.chain.Alerts(t.Context())
		return err == nil
	})
	type posted struct {
		Labels      map[string]string `json:"labels"`
		Annotations map[string]string `json:"annotations"`
	}
	var all []posted
	for i := range 2500 {
		all = append(all, posted{
			Labels:      map[string]string{"alertname": "GuestDown", "cluster": "home", "severity": "critical", "id": fmt.Sprint("qemu/", i)},
			Annotations: map[string]string{"summary": "A guest does not run", "description": strings.Repeat("long ", 800)},
		})
	}
	body, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	if code, text := post(t, n.alertsURL, string(body)); code != http.StatusOK {
		t.Fatal(code, text)
	}
	poll.Until(t, "the message", func() bool { return people.with("The group has 1500 further alerts") > 0 })
}
