# Faults of the monitoring that spread or change.
rule_files: [../rules/quorum.yaml, ../rules/exporter.yaml, ../rules/guests.yaml, ../rules/backups.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-guests, quorate-storages, quorate-pause, quorate-targets, quorate-exporter-lasting, quorate-backups, quorate-backup-ages,
  quorate-storage-guests, quorate-storage-space, quorate-outage, quorate-quorum, quorate-exporter]
tests:
  - name: pvestatd is silent on one node, then on all, and comes back
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/local", node="pve1", storage="local", plugintype="dir", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/local"}', values: '0x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/local"}', values: '1x24 stale _x23 1x30'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/local", node="pve2", storage="local", plugintype="dir", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/local"}', values: '0x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/local"}', values: '1x4 stale _x43 1x30'}
      - {series: 'pve_uptime_seconds{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '7x24 stale _x23 7x30'}
      - {series: 'pve_uptime_seconds{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '7x4 stale _x43 7x30'}
    promql_expr_test:
      - expr: 'group by (node) (ALERTS{alertname=~"NodeStatusUnknown", alertstate="firing"})'
        eval_time: 26m
        exp_samples: [{labels: '{node="pve2"}', value: 1}]
      - expr: 'group by (node) (ALERTS{alertname=~"NodeStatusUnknown", alertstate="firing"})'
        eval_time: 36m
        exp_samples: [{labels: '{node="pve1"}', value: 1}, {labels: '{node="pve2"}', value: 1}]
      - expr: 'group by (node) (ALERTS{alertname=~"NodeStatusUnknown", alertstate="firing"})'
        eval_time: 51m
        exp_samples: []

  - name: pvestatd is silent on a node without a cluster
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/local", node="pve1", storage="local", plugintype="dir", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/local"}', values: '0x90'}
    promql_expr_test:
      - expr: 'group by (node) (ALERTS{alertname=~"NodeStatusUnknown", alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{node="pve1"}', value: 1}]

  - name: only the list of resources is not read
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 11m, alertname: NodeStatusUnknown}

  - name: a source fails, and then hangs
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox", instance="pve2:9921", source="ceph"}', values: 1x90}
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '0x29 1x10'}
      - {series: 'quorate_source_stuck_seconds{job="proxmox", instance="pve1:9921", source="ceph"}', values: '0x9 60+60x19 0x10'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateSource.*", alertstate="firing"})'
        eval_time: 25m
        exp_samples: [{labels: '{alertname="QuorateSourceDown"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateSource.*", alertstate="firing"})'
        eval_time: 31m
        exp_samples: []

  - name: the token expires, and is renewed
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="pve"}', values: '1x19 0x19 1x20'}
      - {series: 'quorate_pve_token_expiry_timestamp_seconds{job="proxmox", instance="pve1:9921"}', values: '1200x19 stale _x18 9000000x20'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateTokenExpires", alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{alertname="QuorateTokenExpires"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateTokenExpires", alertstate="firing"})'
        eval_time: 41m
        exp_samples: []

  - name: the node of Prometheus has lost its network, and later another exporter is still down
    interval: 1m
    input_series:
      - {series: 'up{cluster="a", job="proxmox", instance="pve1:9921"}', values: '1x20'}
      - {series: 'up{cluster="a", job="proxmox", instance="pve2:9921"}', values: '1 0x19'}
      - {series: 'quorate_network_up{cluster="a", job="proxmox", instance="pve1:9921", node="pve1", network="corosync0"}', values: '1 0x9 1x9'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateDown", alertstate="firing"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateDown", alertstate="firing"})'
        eval_time: 17m
        exp_samples: [{labels: '{alertname="QuorateDown"}', value: 1}]

  - name: a source stops just before its node
    interval: 1m
    input_series:
      - {series: 'up{cluster="a", job="proxmox", instance="pve1:9921"}', values: '1x9 0x15'}
      - {series: 'quorate_source_up{cluster="a", job="proxmox", instance="pve1:9921", source="pve"}', values: '1x8 0 stale'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateSource.*", alertstate="firing"})'
        eval_time: 24m
        exp_samples: []

  - name: a source hangs, then fails, and is removed
    interval: 1m
    input_series:
      - {series: 'up{cluster="a", job="proxmox", instance="pve1:9921"}', values: '1x30'}
      - {series: 'quorate_source_up{cluster="a", job="proxmox", instance="pve1:9921", source="pve"}', values: '0x25 stale'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", job="proxmox", instance="pve1:9921", source="pve"}', values: '60+60x9 0x15 stale'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateSource.*", alertstate="firing"})'
        eval_time: 25m
        exp_samples: [{labels: '{alertname="QuorateSourceStuck"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"QuorateSource.*", alertstate="firing"})'
        eval_time: 27m
        exp_samples: []
