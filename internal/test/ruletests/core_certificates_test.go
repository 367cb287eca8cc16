package ruletests

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestCoreSaysWhetherANodeOrTheTrustedCAExpires(t *testing.T) {
	testkit.Slow(t)
	fault := coreCase{Remote: true, Series: []string{
		`1 quorate_node_certificate_expiry_timestamp_seconds{node="pve1"} = 433200`,
		`1 quorate_node_certificate_expiry_timestamp_seconds{node="pve2"} = 433200`,
		`1 quorate_trusted_ca_expires{node="pve2"} = 1`,
	}}
	alert := func(node, summary, description string) textAlert {
		return textAlert{
			Labels: map[string]string{"severity": "warning", "subject": "exporter", "node": node},
			Annotations: map[string]string{"summary": summary, "description": description,
				"runbook_url": "https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCertificateExpires.md"},
		}
	}
	want := []textAlert{
		alert("pve1", "A certificate for node pve1 expires soon",
			"The certificate of node pve1 expires in 5d 0h 0m 0s. Browsers and clients of the API refuse an expired certificate, and so can the exporter. "+
				"First step: Renew it in the web interface (node > System > Certificates). With ACME, the failed task of the node shows the reason."),
		alert("pve2", "A certificate for node pve2 expires soon",
			"The exporter's CA certificate for node pve2 expires in 5d 0h 0m 0s. After that, the exporter refuses the node. "+
				"First step: Copy /etc/pve/pve-root-ca.pem from a node, or your own CA, to the file of --pve.ca-file again, and restart the exporter."),
	}

	var test yaml.Node
	if err := test.Encode(textTest{
		Interval: coreStep.String(),
		Input:    fault.input(t, readCoreCases(t), coreJob{Name: "quorate"}),
		Checks:   []textCheck{{Name: "NodeCertificateExpires", At: model.Duration(20 * time.Minute), Want: want}},
	}); err != nil {
		t.Fatal(err)
	}
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}
	runPromtool(t, need(t, "promtool", "prometheus"), writeTest(t, groups, model.Duration(coreStep), test))
}
