# An alert about an exporter does not end because its node fails.
rule_files: [../rules/quorum.yaml, ../rules/exporter.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-exporter, quorate-exporter-lasting]
tests:
  - name: the exporter is down, and then its node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x51 1x8'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x31 0x15 1x12'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="QuorateDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2"}', value: 1}]}
      - {eval_time: 11m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="QuorateDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2"}', value: 1}]}
      - {eval_time: 14m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="QuorateDown", alertstate="firing"})', exp_samples: []}

  - name: a source is down, and then the exporter
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x31 0x15 1x12'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve2:9921",source="pve"}', values: '0x31 stale _x15 1x12'}
    promql_expr_test:
      - {eval_time: 7m30s, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="QuorateSourceDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2"}', value: 1}]}
      - {eval_time: 11m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="QuorateSourceDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2"}', value: 1}]}
      - {eval_time: 14m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="QuorateSourceDown", alertstate="firing"})', exp_samples: []}

  - name: a collector that failed because of its source gives no alert afterwards
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="corosync"}', values: '0x43 1x46'}
      - {series: 'quorate_scrape_collector_success{cluster="a",job="proxmox",instance="pve1:9921",collector="corosync"}', values: '0x44 1x45'}
    promql_expr_test:
      - {eval_time: 22m, expr: 'count_over_time(ALERTS{alertname="QuorateCollectorFailing", alertstate="firing"}[1h])', exp_samples: []}

  - name: only the end of a long fault of a source is stored
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="corosync"}', values: '1x20'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="ha"}', values: '1 0 0 1x17'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="pve"}', values: '1 0x9 1x9'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="qmp"}', values: '1 0x9 1x9'}
      - {series: 'quorate_source_stuck_seconds{cluster="a",job="proxmox",instance="pve1:9921",source="qmp"}', values: '0 40+60x9 0x9'}
    promql_expr_test:
      - expr: max by (source) (last_over_time(quorate:source_down:lasting[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{source="pve"}', value: 0}]
      - expr: max by (source) (last_over_time(quorate:source_stuck:lasting[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{source="qmp"}', value: 0}]
