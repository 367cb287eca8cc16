# A second fault, and meshes without a switch.
rule_files: [../rules/quorum.yaml, ../rules/network.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-network, quorate-network-speeds]
tests:
  - name: 3 of 6 nodes have OSDs, the switch of the cluster network dies
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve4:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve4",node_id="4"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve4:9921",node="pve4"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve5:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve5",node_id="5"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve5:9921",node="pve5"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve6:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve6",node_id="6"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve6:9921",node="pve6"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-cluster"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-cluster"}', values: '1x3 0x28'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-cluster"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-cluster"}', values: '1x3 0x28'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-cluster"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-cluster"}', values: '1x3 0x28'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: 'group by (alertname,node) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephNetworkOutage"}', value: 1}]

  - name: pve2 is cut off with a carrier, then pve3 is off
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x15 0x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x15 0x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x15 stale'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '9000x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '0x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x15 0x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '9000x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '0x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '0x15 0x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x15 stale'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '9000x15 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x15 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '0x15 stale'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: 'group by (alertname,node) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephNetworkDown",node="pve2"}', value: 1}]

  - name: the switch port of pve2 drops jumbo frames, then pve3 is off
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x15 0x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x15 0x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x15 stale'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '9000x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '3x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x15 0x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '9000x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '3x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '3x15 0x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x15 stale'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '9000x15 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x15 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '3x15 stale'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: 'group by (alertname,node) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephNetworkMTUWrong",node="pve2"}', value: 1}]

  - name: broadcast mesh, pve3 is off
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x7 0x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x7 0x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x7 stale'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno1",bond="bond0"}', values: '1x32'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno2",bond="bond0"}', values: '1x7 0x24'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x7 0x24'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno1",bond="bond0"}', values: '1x32'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond="bond0"}', values: '1x7 0x24'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x24'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno1"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno2"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno1"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2"}', values: '1x30'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: 'group by (alertname,node) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: []

  - name: mesh with fallback loses a cable
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno1",bond=""}', values: '1x32'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno2",bond=""}', values: '1x3 0x28'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno1",bond=""}', values: '1x32'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond=""}', values: '1x3 0x28'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",device="eno1",bond=""}', values: '1x32'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",device="eno1",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",device="eno2",bond=""}', values: '1x32'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",device="eno2",network="ceph-public"}', values: '1x32'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno1"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",device="eno2"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno1"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",device="eno1"}', values: '1x30'}
      - {series: 'quorate_network_port_direct{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",device="eno2"}', values: '1x30'}
    promql_expr_test:
      - eval_time: 7m30s
        expr: 'group by (alertname,node) (ALERTS{subject="network",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="NetworkPortDown",node="pve1"}', value: 1}, {labels: '{alertname="NetworkPortDown",node="pve2"}', value: 1}]
