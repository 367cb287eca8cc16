# The targets of Prometheus are not the nodes of the cluster.
rule_files: [../rules/quorum.yaml, ../rules/exporter.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-pause, quorate-targets, quorate-exporter-lasting, quorate-outage, quorate-quorum, quorate-exporter]
tests:
  - name: a node joins without a target, fails, comes back, and gets a target
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x70'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '_x60 1x10'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x70'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x70'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '_x5 1x39 0x5 1x19'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '_x5 1x65'}
    alert_rule_test:
      - {eval_time: 30m, alertname: NodeNotMonitored, exp_alerts: []}
      - eval_time: 40m
        alertname: NodeNotMonitored
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter, cluster: a, node: pve2}
            exp_annotations:
              summary: Prometheus does not monitor node pve2 (a)
              description: pve2 is a member of the cluster, but no target of Prometheus. A failing disk or a crashed guest without HA is not reported there.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotMonitored.md
      - {eval_time: 62m, alertname: NodeNotMonitored, exp_alerts: []}
    promql_expr_test:
      - eval_time: 48m
        expr: 'ALERTS{alertname="NodeNotMonitored", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeNotMonitored", alertstate="firing", severity="warning", subject="exporter", cluster="a", node="pve2"}', value: 1}

  - name: a target with an address has never answered, so its node is unknown
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="192.0.2.2:9921"}', values: '0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 40m, alertname: NodeNotMonitored, exp_alerts: []}
