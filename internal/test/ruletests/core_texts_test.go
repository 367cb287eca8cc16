package ruletests

import (
	"cmp"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A textTest is a test for promtool that compares the whole alerts of a name.
type textTest struct {
	Interval string        `yaml:"interval"`
	Input    []inputSeries `yaml:"input_series"`
	Checks   []textCheck   `yaml:"alert_rule_test"`
}

type textCheck struct {
	Name string         `yaml:"alertname"`
	At   model.Duration `yaml:"eval_time"`
	Want []textAlert    `yaml:"exp_alerts"`
}

type textAlert struct {
	Labels      map[string]string `yaml:"exp_labels"`
	Annotations map[string]string `yaml:"exp_annotations"`
}

func TestCoreTextsDependOnTheValue(t *testing.T) {
	testkit.Slow(t)
	const checkNode = " First step: Find out if the node still runs: " +
		"try ping, SSH and its console. If it runs, do not reset it: check corosync."
	const (
		exporterSummary     = "The exporter does not answer, or reads no cluster"
		exporterDescription = "The exporter that reads the cluster's API is stopped, lacks its flags, or cannot be reached. The cluster may work, " +
			"but is not monitored. First step: Run `systemctl restart quorate@pve` on its machine, with the instance of this cluster " +
			"if you have several. Or start its container. If it runs, see the page Targets of Prometheus."
		noDataSummary     = "Prometheus has no data of the cluster"
		noDataDescription = "Prometheus stores nothing, or has lost its targets for this cluster. The cluster may work, but is not monitored. " +
			"First step: Run `df -h` on the machine of Prometheus. If its disk is not full, see the page Targets of Prometheus."
		tokenSummary     = "The API token of the exporter is rejected or missing"
		tokenDescription = "The cluster may work, but is not monitored. The exporter's token was deleted, has expired, lacks a permission, " +
			"or cannot be read. Nodes also reject it while pve-cluster does not run. First step: Open the exporter's status page, " +
			"which has the error and the repair. `quorate connect` on its machine replaces a token that it has created."
	)
	for _, tt := range []struct {
		name                 string
		fault                coreCase
		alert, node          string
		summary, description string
		at                   time.Duration // by default 4 minutes
	}{
		{
			name: "lost guests are counted, also after the loss of quorum",
			fault: coreCase{Series: []string{
				`12 quorate_node_failed{node="pve3"} = 1x3 stale`,
				`12 quorate_node_lost_guests{node="pve3"} = 4x3 stale`,
				`123 corosync_quorate = 1x3 0x20`,
				`123 pve_cluster_quorum = 1x3 0x20`,
			}},
			alert:       "NodeDown",
			node:        "pve3",
			summary:     "Node pve3 is offline in the cluster",
			description: "Node pve3 has failed or is cut off, or its corosync does not work. 4 guests ran there." + checkNode,
		},
		{
			name:        "unknown guests are not counted",
			fault:       coreCase{Remote: true, Series: []string{`1 quorate_remote_node_up{node="pve3"} = 0`}},
			alert:       "NodeDown",
			node:        "pve3",
			summary:     "Node pve3 is offline in the cluster",
			description: "Node pve3 has failed or is cut off, or its corosync does not work. Its guests may be off." + checkNode,
		},
		{
			name:        "the exporter with only a token is stopped",
			fault:       coreCase{Remote: true, Gone: []int{1}},
			alert:       "ClusterUnreachable",
			summary:     exporterSummary,
			description: exporterDescription,
		},
		{
			name: "the exporter with only a token was stopped twice, and answers again",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1 0x4 1 0x5 1x20`,
				`1 quorate_remote_up = 1 stale _x4 1 stale _x5 1x20`,
				`1 pve_cluster_quorum = 1 stale _x4 1 stale _x5 1x20`,
			}},
			alert:       "ClusterUnreachable",
			summary:     exporterSummary,
			description: exporterDescription,
		},
		{
			name:        "Prometheus stores nothing",
			fault:       coreCase{Remote: true, Series: []string{`1 up = 1 stale`, `1 quorate_remote_up = 1 stale`, `1 pve_cluster_quorum = 1 stale`}},
			alert:       "ClusterUnreachable",
			summary:     noDataSummary,
			description: noDataDescription,
		},
		{
			name:    "no URL of the API answers",
			fault:   coreCase{Remote: true, Series: []string{`1 quorate_remote_up = 0`}},
			alert:   "ClusterUnreachable",
			summary: "No node of the cluster answers",
			description: "The nodes of the cluster are off or cannot be reached, or all their exporters are stopped. The state of the guests is " +
				"unknown. With the package, a certificate or a password can also be the cause: see the page Targets of Prometheus. " +
				"First step: Try to reach the nodes another way: the web interface of Proxmox VE, SSH, IPMI.",
		},
		{
			name:        "the token is rejected",
			fault:       coreCase{Remote: true, Series: []string{`1 quorate_remote_up = 0`, `1 quorate_remote_urls_failed{reason="token"} = 3`}},
			alert:       "ClusterUnreachable",
			summary:     tokenSummary,
			description: tokenDescription,
		},
		{
			name: "the exporter is restarted with a new token",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1x15 0`,
				`1 quorate_remote_up = 1 0x14 stale`,
				`1 quorate_remote_urls_failed{reason="token"} = _ 3x14 stale`,
			}},
			alert:       "ClusterUnreachable",
			summary:     tokenSummary,
			description: tokenDescription,
		},
		{
			name: "the token was rejected twice, and works again",
			fault: coreCase{Remote: true, Series: []string{
				`1 quorate_remote_up = 1 0x4 1 0x5 1x20`,
				`1 quorate_remote_urls_failed{reason="token"} = _ 3x4 stale 3x5 stale`,
				`1 pve_cluster_quorum = 1 stale _x4 1 stale _x5 1x20`,
			}},
			alert:       "ClusterUnreachable",
			summary:     tokenSummary,
			description: tokenDescription,
		},
		{
			name: "the exporter was stopped, and its token is rejected for as long",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1 0x7 1x8`,
				`1 quorate_remote_up = 1 stale _x7 0x7`,
				`1 quorate_remote_urls_failed{reason="token"} = _x9 3x7`,
			}},
			alert:       "ClusterUnreachable",
			summary:     tokenSummary,
			description: tokenDescription,
		},
		{
			name: "the exporter has hung, and its first answer lacks the cluster",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1 0x14 1`,
				`1 quorate_remote_up = 1 stale _x14 0`,
				`1 pve_cluster_quorum = 1 stale`,
			}},
			alert:       "ClusterUnreachable",
			summary:     exporterSummary,
			description: exporterDescription,
		},
		{
			name: "the target is removed after one lost scrape",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1 0 1x3 stale`,
				`1 quorate_remote_up = 1 stale 1x3 stale`,
				`1 pve_cluster_quorum = 1 stale 1x3 stale`,
			}},
			alert:       "ClusterUnreachable",
			summary:     noDataSummary,
			description: noDataDescription,
		},
		{
			name: "the token is rejected a minute after a long stop of the exporter",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1 0x27 1x20`,
				`1 quorate_remote_up = 1 stale _x27 1x3 0x12`,
				`1 quorate_remote_urls_failed{reason="token"} = _x33 3x12`,
				`1 pve_cluster_quorum = 1 stale _x27 1x3 stale`,
			}},
			alert:       "ClusterUnreachable",
			summary:     tokenSummary,
			description: tokenDescription,
			at:          10*time.Minute + 15*time.Second,
		},
		{
			name: "Prometheus starts again, and finds the token rejected",
			fault: coreCase{Remote: true, Series: []string{
				`1 up = 1 stale _x27 1x20`,
				`1 quorate_remote_up = 1 stale _x27 0x20`,
				`1 quorate_remote_urls_failed{reason="token"} = _x29 3x20`,
				`1 pve_cluster_quorum = 1 stale`,
			}},
			alert:       "ClusterUnreachable",
			summary:     tokenSummary,
			description: tokenDescription,
			at:          8 * time.Minute,
		},
		{
			name: "a certificate is not trusted, and two nodes are silent",
			fault: coreCase{Remote: true, Series: []string{
				`1 quorate_remote_up = 0`, `1 quorate_remote_urls_failed{reason="certificate"} = 1`, `1 quorate_remote_urls_failed{reason="no_answer"} = 2`,
			}},
			alert:   "ClusterUnreachable",
			summary: "The exporter does not trust the certificate of the API",
			description: "The cluster may work, but is not monitored. The certificate of a node has changed or expired, or the exporter lacks " +
				"its CA. Other nodes do not answer at all: 2. First step: Open the exporter's status page, which has the error and the repair.",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			want := textAlert{
				Labels: map[string]string{"severity": "critical", "subject": "quorum"},
				Annotations: map[string]string{
					"summary":     tt.summary,
					"description": tt.description,
					"runbook_url": "https://github.com/quorate/quorate/blob/main/docs/runbooks/" + tt.alert + ".md",
				},
			}
			if tt.node != "" {
				want.Labels["node"] = tt.node
			}

			var test yaml.Node
			if err := test.Encode(textTest{
				Interval: coreStep.String(),
				Input:    tt.fault.input(t, readCoreCases(t), coreJob{Name: "quorate"}),
				Checks:   []textCheck{{Name: tt.alert, At: model.Duration(cmp.Or(tt.at, 4*time.Minute)), Want: []textAlert{want}}},
			}); err != nil {
				t.Fatal(err)
			}
			groups, err := alerts.Load(alerts.Core())
			if err != nil {
				t.Fatal(err)
			}
			runPromtool(t, need(t, "promtool", "prometheus"), writeTest(t, groups, model.Duration(coreStep), test))
		})
	}
}
