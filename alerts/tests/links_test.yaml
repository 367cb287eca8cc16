# Unit tests of rules/links.yaml: promtool test rules links_test.yaml
rule_files:
  - ../rules/quorum.yaml
  - ../rules/links.yaml
evaluation_interval: 30s

group_eval_order: [quorate-outage, quorate-pause, quorate-targets, quorate-quorum, quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: 'a cable of one node is pulled: one alert, though five of six views of the link are of others'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 2m, alertname: CorosyncLinkDown}
      # Only in the text: no cause is named.
      - eval_time: 2m30s
        alertname: CorosyncLinkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, link: '0', severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync link 0 of node pve3 is down (a)'
              description: '100% of the other nodes do not reach pve3 on this link. Guests are not affected while another link works. If the last link fails, the cluster loses pve3.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md
      - {eval_time: 2m30s, alertname: CorosyncLinkFlapping}

  - name: two nodes do not reach each other on a link, the others do
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x4 0x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x4 0x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    promql_expr_test:
      - eval_time: 2m30s
        expr: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing", cluster="a", node="pve1", link="1", severity="warning", subject="links"}', value: 1}
          - {labels: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing", cluster="a", node="pve2", link="1", severity="warning", subject="links"}', value: 1}
      - {eval_time: 2m30s, expr: 'max(quorate:link_broken{cluster="a", node="pve1", link="1"})', exp_samples: [{labels: '{}', value: 0.5}]}
      - {eval_time: 2m30s, expr: 'max(quorate:link_broken{cluster="a", node="pve2", link="1"})', exp_samples: [{labels: '{}', value: 0.5}]}

  - name: one exporter, no label cluster, one link down
    interval: 15s
    input_series:
      - {series: 'up{instance="10.0.0.1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{instance="10.0.0.1:9921", job="proxmox"}', values: '1x40'}
      - {series: 'corosync_member_up{instance="10.0.0.1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x40'}
      - {series: 'corosync_member_up{instance="10.0.0.1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x40'}
      - {series: 'corosync_member_up{instance="10.0.0.1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x40'}
      - {series: 'corosync_link_connected{instance="10.0.0.1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x40'}
      - {series: 'corosync_link_connected{instance="10.0.0.1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x30'}
    promql_expr_test:
      - eval_time: 2m30s
        expr: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing", node="pve3", link="0", severity="warning", subject="links"}', value: 1}
      - {eval_time: 2m30s, expr: 'max(quorate:link_broken{node="pve3", link="0"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: 'a node dies: its links are down, and that is no alert of links'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x1 2x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x6 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x4 0x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x1 2x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x6 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x4 0x100'}
    alert_rule_test:
      - {eval_time: 2m30s, alertname: CorosyncLinkDown}
      - {eval_time: 10m, alertname: CorosyncLinkDown}
      - {eval_time: 10m, alertname: CorosyncTokenLosses}

  - name: a node that is cut off sees all its links down
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x6 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x4 0x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x6 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x4 0x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x6 0x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x6 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x4 0x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x6 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x4 0x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 2m30s, alertname: CorosyncLinkDown}
      - {eval_time: 10m, alertname: CorosyncLinkDown}

  - name: a link that is switched off in the configuration
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '0x120'}
      - {series: 'corosync_link_enabled{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '0x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '0x120'}
      - {series: 'corosync_link_enabled{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '0x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '0x120'}
      - {series: 'corosync_link_enabled{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '0x120'}
      - {series: 'corosync_link_enabled{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CorosyncLinkDown}

  - name: a cable is loose
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 2+1x3 5x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 2+1x3 5x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 2+1x3 5x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 2+1x3 5x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CorosyncLinkFlapping
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, link: '0', severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync link 0 of node pve3 goes down again and again (a)'
              description: 'The link went down 4 times in 10 minutes. Each time the cluster can stop for some seconds. This does not stop guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkFlapping.md
      - {eval_time: 25m, alertname: CorosyncLinkFlapping}
      - {eval_time: 5m, alertname: CorosyncLinkDown}

  - name: corosync is restarted on all nodes in turn
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '3x4 1x10 2x60'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '3x4 1x10 2x60'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_link_down_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '3x4 1x10 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CorosyncLinkFlapping}
      - {eval_time: 10m, alertname: CorosyncLinkFlapping}

  - name: 'a port is slow: one alert, for the node that all others are slow to reach'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CorosyncLinkSlow}
      - eval_time: 12m
        alertname: CorosyncLinkSlow
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, link: '0', severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync link 0 of node pve3 is slow (a)'
              description: '5 % of the round trips to pve3 take longer than 19.5ms. Guests are not affected yet, but the cluster can become unstable.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkSlow.md

  - name: round trips of all links take between 5 and 10 ms
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'ALERTS{alertname="CorosyncLinkSlow", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CorosyncLinkSlow", alertstate="firing", cluster="a", node="pve1", link="0", severity="warning", subject="links"}', value: 1}
          - {labels: 'ALERTS{alertname="CorosyncLinkSlow", alertstate="firing", cluster="a", node="pve2", link="0", severity="warning", subject="links"}', value: 1}
          - {labels: 'ALERTS{alertname="CorosyncLinkSlow", alertstate="firing", cluster="a", node="pve3", link="0", severity="warning", subject="links"}', value: 1}
      - {eval_time: 12m, expr: 'round(1e6 * max(quorate:link_slow{cluster="a", node="pve1", link="0"}))', exp_samples: [{labels: '{}', value: 9750}]}
      - {eval_time: 12m, expr: 'round(1e6 * max(quorate:link_slow{cluster="a", node="pve2", link="0"}))', exp_samples: [{labels: '{}', value: 9750}]}
      - {eval_time: 12m, expr: 'round(1e6 * max(quorate:link_slow{cluster="a", node="pve3", link="0"}))', exp_samples: [{labels: '{}', value: 9750}]}

  - name: round trips of all links take between 2 and 5 ms
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
    alert_rule_test:
      - {eval_time: 20m, alertname: CorosyncLinkSlow}

  - name: one round trip in fifty is slow
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.001"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.002"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.005"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.01"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.001"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.002"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.005"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.01"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0", le="+Inf"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+14.7x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x100'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x100'}
    alert_rule_test:
      - {eval_time: 20m, alertname: CorosyncLinkSlow}

  - name: a link is slow for eight minutes, as in a migration
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.001"}', values: '0+15x20 300x11 315+15x70'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.002"}', values: '0+15x20 300x11 315+15x70'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.005"}', values: '0+15x20 300x11 315+15x70'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.01"}', values: '0+15x20 300x11 315+15x70'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="0.02"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0", le="+Inf"}', values: '0+15x120'}
    alert_rule_test:
      - {eval_time: 8m, alertname: CorosyncLinkSlow}
      - {eval_time: 12m, alertname: CorosyncLinkSlow}
      - {eval_time: 15m, alertname: CorosyncLinkSlow}
      - {eval_time: 20m, alertname: CorosyncLinkSlow}

  - name: a port loses every fifth packet
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '0x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+3x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '0x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+3x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '0+3x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '0+3x120'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CorosyncLinkLossy}
      - eval_time: 12m
        alertname: CorosyncLinkLossy
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, link: '0', severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync link 0 of node pve3 loses packets (a)'
              description: '20% of the packets to pve3 are lost. Guests are not affected yet. If the loss increases, the cluster can lose pve3.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkLossy.md

  - name: one packet in seventy is lost on one way
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0x10 0.2+0.2x109'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0x10 0.2+0.2x109'}
    promql_expr_test:
      - eval_time: 22m
        expr: 'ALERTS{alertname="CorosyncLinkLossy", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CorosyncLinkLossy", alertstate="firing", cluster="a", node="pve3", link="0", severity="warning", subject="links"}', value: 1}
      - {eval_time: 22m, expr: 'round(1e5 * max(quorate:link_lossy{cluster="a", node="pve3", link="0"}))', exp_samples: [{labels: '{}', value: 1333}]}

  - name: one packet in two hundred is lost
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0x12 1x12 2x12 3x12 4x12 5x12 6x12 7x12 8x12'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0x12 1x12 2x12 3x12 4x12 5x12 6x12 7x12 8x12'}
    alert_rule_test:
      - {eval_time: 22m, alertname: CorosyncLinkLossy}
      - {eval_time: 25m, alertname: CorosyncLinkLossy}

  - name: the exporter of a peer is restarted, and later stopped for good
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0x10 10x49 10+15x60'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0x10 10x49 10+15x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CorosyncLinkLossy}
      - {eval_time: 12m, alertname: CorosyncLinkLossy}
      - {eval_time: 20m, alertname: CorosyncLinkLossy}
      - {eval_time: 29m, alertname: CorosyncLinkLossy}

  - name: a link that is down loses everything and is told as down
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x116'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x116'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 0x116'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 0x116'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0x4 0+15x110'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+15x120'}
      - {series: 'corosync_link_probe_lost_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0x4 0+15x110'}
    alert_rule_test:
      - {eval_time: 15m, alertname: CorosyncLinkLossy}
      - {eval_time: 20m, alertname: CorosyncLinkLossy}
    promql_expr_test:
      - eval_time: 15m
        expr: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CorosyncLinkDown", alertstate="firing", cluster="a", node="pve3", link="0", severity="warning", subject="links"}', value: 1}
      - {eval_time: 15m, expr: 'max(quorate:link_broken{cluster="a", node="pve3", link="0"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: the token is lost again and again while all nodes stay
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x20 1x8 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x95'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x20 1x8 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x95'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x20 1x8 2x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x95'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CorosyncTokenLosses}
      - eval_time: 14m
        alertname: CorosyncTokenLosses
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync loses its token again and again (a)'
              description: 'Corosync lost its token 2 times in 15 minutes. Each time the cluster stops for some seconds. If it stops for longer, nodes with HA guests reset themselves.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncTokenLosses.md

  - name: quorum is lost for two minutes and returns
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x20 0x8 1x90'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x20 1x3 4x70'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x95'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x20 0x8 1x90'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x20 1x3 4x70'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x95'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x20 0x8 1x90'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x20 1x3 4x70'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x95'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x95'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x95'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x20 0x8 1x90'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x20 0x8 1x90'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x20 0x8 1x90'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CorosyncTokenLosses}
      - {eval_time: 14m, alertname: CorosyncTokenLosses}
      - {eval_time: 20m, alertname: CorosyncTokenLosses}

  - name: 'a switch converges: one loss of the token'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x20 1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x20 1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x20 1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 8m, alertname: CorosyncTokenLosses}
      - {eval_time: 12m, alertname: CorosyncTokenLosses}

  - name: a node leaves and returns all the time
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x20 2x2 2x4 4x2 4x4 6x2 6x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x20 0x2 1x4 0x2 1x4 0x2 1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x20 2x2 2x4 4x2 4x4 6x2 6x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x20 0x2 1x4 0x2 1x4 0x2 1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x120'}
    promql_expr_test:
      - eval_time: 14m
        expr: 'ALERTS{alertname="CorosyncTokenLosses", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CorosyncTokenLosses", alertstate="firing", cluster="a", severity="warning", subject="links"}', value: 1}
      - {eval_time: 14m, expr: 'round(max(quorate:token_lost:increase15m{cluster="a"}))', exp_samples: [{labels: '{}', value: 6}]}

  - name: corosync waits for a CPU
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_schedule_miss_last_timestamp_seconds{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x8 115x100'}
      - {series: 'corosync_schedule_miss_last_delay_seconds{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x8 13.168x100'}
      - {series: 'quorate_node_info{cluster="a", instance="pve3:9921", job="proxmox", node="pve3"}', values: '1x108'}
    alert_rule_test:
      - {eval_time: 1m30s, alertname: CorosyncStarved}
      - eval_time: 3m
        alertname: CorosyncStarved
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync on node pve3 had to wait for a CPU (a)'
              description: 'Corosync waited for 13.17s in the last 10 minutes. The guests on pve3 probably stood still too. If it waits longer, the cluster loses pve3.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncStarved.md
      - {eval_time: 13m, alertname: CorosyncStarved}
