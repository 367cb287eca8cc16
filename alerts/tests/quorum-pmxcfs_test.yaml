# The faults of pve3 begin after 2 minutes.
rule_files: [../rules/quorum.yaml, ../rules/quorum-pmxcfs.yaml, ../rules/guests.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-guests, quorate-pmxcfs]
tests:
  - name: pve-cluster stops on a node without an exporter
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x32'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x32'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '1x7 0x11 1x12'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/120",node="pve3",name="web"}', values: '1x32'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/120"}', values: '1x32'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x8 1x11 stale'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '900+15x7 1005x11 1200+15x12'}
    alert_rule_test:
      - {eval_time: 2m15s, alertname: NodeClusterServiceDown, exp_alerts: []}
      - eval_time: 2m30s
        alertname: NodeClusterServiceDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'pve-cluster does not work on node pve3 (a)'
              description: 'No guest can start on pve3. Proxmox VE cannot manage 1 guest: vm:120 (web). A node with active HA guests resets itself 60 s after pve-cluster fails.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md
      - {eval_time: 4m45s, alertname: NodeDown, exp_alerts: []}
      - {eval_time: 6m, alertname: NodeClusterServiceDown, exp_alerts: []}

  - name: it hangs, and the silence of the exporter is no repair
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x32'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x32'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x11 0x11 1x8'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve3",node="pve3"}', values: '0x7 1x3 stale _x11 0x8'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '900+15x7 1005x24'}
    alert_rule_test:
      # Only in the text: no guest is named.
      - eval_time: 2m30s
        alertname: NodeClusterServiceDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'pve-cluster does not work on node pve3 (a)'
              description: 'No guest can start on pve3. A node with active HA guests resets itself 60 s after pve-cluster fails.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md
      - {eval_time: 6m, alertname: NodeClusterServiceDown, exp_alerts: []}
    promql_expr_test:
      - eval_time: 5m45s
        expr: 'ALERTS{alertname="NodeClusterServiceDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeClusterServiceDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: a lost node boots without it, and is not back
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x7 0x7 1x16'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x7 0x7 1x16'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '1x7 0x19 1x4'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/120",node="pve3",name="web"}', values: '1x32'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/120"}', values: '1x32'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x8 1x7 stale'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",id="qemu/120",node="pve3",name="web",outcome="no-ha"}', values: '_x8 1x7 stale'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x16 1x11 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x7 0x8 1x15'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve3",node="pve3"}', values: '0x7 stale _x8 1x10 0x4'}
      - {series: 'quorate_node_not_joined{cluster="a",job="proxmox",instance="pve3",node="pve3"}', values: '0x7 stale _x8 1x10 0x4'}
    alert_rule_test:
      - eval_time: 4m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum, guests: 'off'}
            exp_annotations:
              summary: 'Node pve3 is offline in Proxmox VE (a)'
              description: 'pve3 has joined corosync again, but pve-cluster does not work there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
      - eval_time: 4m30s
        alertname: NodeClusterServiceDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'pve-cluster does not work on node pve3 (a)'
              description: 'No guest can start on pve3. 1 guest has not started since the boot: vm:120 (web).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md
      - {eval_time: 7m, alertname: NodeClusterServiceDown, exp_alerts: []}
      - {eval_time: 7m, alertname: NodeDown, exp_alerts: []}
    promql_expr_test:
      - {eval_time: 6m, expr: 'quorate:guest_up', exp_samples: []}

  - name: an update restarts it twice
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x32'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x32'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x32'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve3",node="pve3"}', values: '0x7 1 1 0 0 1 1 0x18'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count_over_time(ALERTS{alertname="NodeClusterServiceDown", alertstate="firing"}[8m])', exp_samples: []}

  - name: it stops in a shutdown, and joins late after the boot
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x7 0x11 1x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x7 0x11 1x12'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '1x7 0x12 1x11'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x20 1 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x11 0x7 1x12'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve3",node="pve3"}', values: '0x7 1x3 stale _x7 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count_over_time(ALERTS{alertname="NodeClusterServiceDown", alertstate="firing"}[8m])', exp_samples: []}
