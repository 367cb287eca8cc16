package relay

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestAMessageHasTheStartOfTheFaultAndNotOfItsAlert(t *testing.T) {
	lost := endNow().Add(-34 * time.Minute).Unix()
	for node, want := range map[string]string{"pve3": "Since 02:42 (34 min).", "pve2": "Since 03:14 (2 min)."} {
		l := newEndLab(t)
		l.results["quorate:node_offline:since"] = fmt.Sprintf(`[{"metric":{"node":"pve3"},"value":[0,"%d"]}]`, lost)
		a := Alert{Status: "firing", Labels: map[string]string{"alertname": "NodeDown", "node": node}, StartsAt: endNow()}
		_, body := l.relay.withFaultStarts(t.Context(), Message{Alerts: []Alert{a}}).Text(endNow())
		if !strings.HasPrefix(body, want) {
			t.Errorf("%s: got %q, want %q", node, body, want)
		}
	}
}
