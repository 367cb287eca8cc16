rule_files: [../rules/quorum.yaml, ../rules/network.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-network, quorate-network-speeds]
tests:
  - name: "a bond loses a port, and a bridge has a port without a cable"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x28'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x28'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x28'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x28'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x28'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x28'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x28'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x28'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x28'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond="bond0"}', values: '1x3 0x19 1x4'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x28'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno3",bond=""}', values: '0x28'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno3"}', values: '1x28'}
    alert_rule_test:
      - {eval_time: 2m, alertname: NetworkPortDown}
      - eval_time: 4m
        alertname: NetworkPortDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, device: eno2, severity: warning, subject: network}
            exp_annotations:
              summary: "bond0 of pve2 has lost its port eno2 (a)"
              description: "Network ceph-public works through another port. Check the cable and the port of the switch."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortDown.md
      - {eval_time: 7m, alertname: NetworkPortDown}

  - name: "the only port for migrations is down; that of Ceph has its own alert"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x16'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration",device="eno2"}', values: '1x16'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration"}', values: '1x3 0x12'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration",text="eno2 has no carrier"}', values: '_x4 1x12'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond=""}', values: '1x3 0x12'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration",device="eno2"}', values: '1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x16'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x3 0x12'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",text="eno3 has no carrier"}', values: '_x4 1x12'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno3",bond="bond0"}', values: '1x3 0x12'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno3"}', values: '1x16'}
    alert_rule_test:
      - eval_time: 4m
        alertname: NetworkPortDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, device: eno2, severity: warning, subject: network}
            exp_annotations:
              summary: "Port eno2 of pve2 is down (a)"
              description: 'Network migration is down on this node. Check the cable and the port of the switch.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortDown.md

  - name: "a bridge names a port that has a new name"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x36'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x36'}
      - {series: 'quorate_network_port_missing{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",of="vmbr1"}', values: '_x4 1x27 stale'}
    alert_rule_test:
      - {eval_time: 5m, alertname: NetworkPortMissing}
      - eval_time: 7m
        alertname: NetworkPortMissing
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, device: eno2, severity: warning, subject: network}
            exp_annotations:
              summary: "Port eno2 of pve2 is configured, but does not exist (a)"
              description: "/etc/network/interfaces names it as a port of vmbr1. It may have got another name. What needs this port does not work, at the latest after the next boot."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMissing.md
      - {eval_time: 9m, alertname: NetworkPortMissing}

  - name: "a transceiver is bad, a cable is plugged in once, and node_exporter reports a further port"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x24'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x24'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond="bond0"}', values: '1x24'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x24'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno3",bond="bond0"}', values: '1x24'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno3"}', values: '1x24'}
      - {series: 'node_network_receive_crc_errors_total{cluster="a",job="proxmox",instance="pve2:9921",device="eno2"}', values: '0x8 10+10x3 40x12'}
      - {series: 'node_network_receive_crc_errors_total{cluster="a",job="proxmox",instance="pve2:9921",device="eno3"}', values: '0x8 500x16'}
      - {series: 'node_network_receive_crc_errors_total{cluster="a",job="node",instance="pve2:9921",device="eno3"}', values: '0+100x24'}
    alert_rule_test:
      - {eval_time: 2m, alertname: NetworkPortErrors}
      - eval_time: 6m
        alertname: NetworkPortErrors
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, device: eno2, severity: warning, subject: network}
            exp_annotations:
              summary: "Port eno2 of pve2 receives damaged packets (a)"
              description: "It had 40 CRC errors in 15 minutes. Each damaged packet must be sent again, so one bad cable or transceiver can slow down the whole cluster."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortErrors.md

  - name: a new series counts only the errors that were seen
    interval: 1m
    input_series:
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond="bond0"}', values: '1x5'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno3",bond="bond0"}', values: '1x5'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno4",bond="bond0"}', values: '1x5'}
      - {series: 'node_network_receive_crc_errors_total{cluster="a",job="proxmox",instance="pve2:9921",device="eno2"}', values: '1000+10x3'}
      - {series: 'node_network_receive_crc_errors_total{cluster="a",job="proxmox",instance="pve2:9921",device="eno3"}', values: '1000+3x3'}
      # A reset of the counter is no error.
      - {series: 'node_network_receive_crc_errors_total{cluster="a",job="proxmox",instance="pve2:9921",device="eno4"}', values: '1000 0 1 2'}
    promql_expr_test:
      - expr: quorate:port_errors
        eval_time: 3m
        exp_samples:
          - {labels: 'quorate:port_errors{cluster="a",node="pve2",device="eno2"}', value: 30}
