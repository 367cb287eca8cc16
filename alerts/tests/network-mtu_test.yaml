rule_files: [../rules/quorum.yaml, ../rules/network.yaml, ../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml, ../rules/ceph-pg.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, ceph-recording, quorate-pause, quorate-targets, quorate-network, quorate-network-speeds, ceph-mon,
  ceph-away, ceph-context, ceph-health, ceph-pg, ceph-usual]
tests:
  - name: "a wrong MTU names slow requests and a lost monitor, and does not delay their alerts"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x80'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x80'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x80'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x80'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x80'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '9000x80'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '9000x3 1500x76'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '9000x80'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x7 154x72'}
      - {series: 'ceph_mon_quorum_status{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve2"}', values: '1x7 0x72'}
      - {series: 'ceph_mon_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve2",hostname="pve2"}', values: '1x80'}
    alert_rule_test:
      - eval_time: 4m
        alertname: CephNetworkMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: warning, subject: network}
            exp_annotations:
              summary: 'The MTU of pve2 on the Ceph network is wrong: 1500 differs from other nodes (a)'
              description: 'pve1 has 9000. pve2 has 1500. pve3 has 9000. All nodes need the same MTU, and the switch at least as much. Else connections of Ceph can hang, although ping works. Requests to Ceph hang now. The monitor of pve2 is not in quorum.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkMTUWrong.md
    promql_expr_test:
      - eval_time: 8m
        expr: 'ALERTS{alertname="CephMonDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonDown", alertstate="firing", cluster="a", ceph_daemon="mon.pve2", node="pve2", severity="warning", subject="ceph"}', value: 1}
      - eval_time: 5m
        expr: 'ALERTS{alertname="CephSlowOps", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephSlowOps", alertstate="firing", cluster="a", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 5m, expr: 'max(quorate:ceph_slow_ops{cluster="a"})', exp_samples: [{labels: '{}', value: 154}]}
