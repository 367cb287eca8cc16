rule_files: [../rules/quorum.yaml, ../rules/network.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-network, quorate-network-speeds]
tests:
  - name: "a port falls from 1 Gbit/s to 100 Mbit/s"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x68'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x68'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x68'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x68'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x68'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x68'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x68'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="eno2",bond="bond0"}', values: '1x68'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x68'}
      - {series: 'node_network_speed_bytes{cluster="a",job="proxmox",instance="pve2:9921",device="eno2"}', values: '125000000x35 12500000x27 125000000x4'}
    alert_rule_test:
      - {eval_time: 10m, alertname: NetworkPortSlow}
      - eval_time: 15m
        alertname: NetworkPortSlow
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, device: eno2, severity: warning, subject: network}
            exp_annotations:
              summary: "Port eno2 of pve2 is slower than before (a)"
              description: "It runs at 100Mbit/s. In the last 7 days it had 1Gbit/s. A damaged cable is the usual cause."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortSlow.md
      - {eval_time: 17m, alertname: NetworkPortSlow}
