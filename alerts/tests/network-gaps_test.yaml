# Reports that are late or missing.
rule_files: [../rules/quorum.yaml, ../rules/network.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-network, quorate-network-speeds]
tests:
  - name: a path is repaired while one of its ends does not report
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x3 0x19 1x16'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x15 0x24'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x40'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x15 stale'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x15 stale'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x3 0x11 stale'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x15 stale'}
    promql_expr_test:
      - eval_time: 5m
        expr: 'group by (alertname) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephNetworkPartial"}', value: 1}]
      - eval_time: 7m
        expr: 'group by (alertname) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: []

  - name: the reports of a dead switch are a minute apart
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x7 0x32'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x11 0x28'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x40'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x40'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x11 0x28'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x40'}
      - {series: 'quorate_ceph_network_peer_state{job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x40'}
    promql_expr_test:
      - eval_time: 2m45s
        expr: 'group by (alertname) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: []
      - eval_time: 4m
        expr: 'group by (alertname) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephNetworkOutage"}', value: 1}]
