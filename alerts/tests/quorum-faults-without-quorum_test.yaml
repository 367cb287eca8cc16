# Faults during a loss of quorum. In all tests, the quorum is lost after 2 minutes, and the second fault comes after 6.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml, ../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, ceph-recording, ceph-pg, quorate-pause, quorate-targets, ceph-usual]
tests:
  - name: a node with a running guest fails
    interval: 15s
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/102",node="pve2",name="vm2"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="vm1"}', values: '1x48'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x23 0x24'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x15 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102",node="pve2",name="vm2"}', values: '1x23 stale'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102"}', values: '1x23 stale'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve2",node="pve2"}', values: '1x23 stale'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",node="pve2",id="qemu/102",name="vm2",outcome="no-ha"}', values: '_x8 1x40'}
    alert_rule_test:
      - {eval_time: 6m, alertname: NodeDown}
      - eval_time: 6m15s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', quorum: lost, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 stopped answering during the loss of quorum (a)'
              description: 'pve2 stopped answering Prometheus while the cluster had no quorum, and no other node reaches it. The state of 1 guest is unknown: vm:102 (vm2).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: one scrape fails
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="vm1"}', values: '1x48'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x23 0 1x23'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x15 stale 0x23'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102",node="pve2",name="vm2"}', values: '1x23 stale 1x23'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102"}', values: '1x23 stale 1x23'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve2",node="pve2"}', values: '1x23 stale 1x23'}
    promql_expr_test:
      - expr: group by (alertname, node, quorum) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}

  - name: HA resets a node a minute after the loss
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="vm1"}', values: '1x48'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x11 0x36'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x3 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102",node="pve2",name="vm2"}', values: '1x11 stale'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102"}', values: '1x11 stale'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve2",node="pve2"}', values: '1x11 stale'}
    promql_expr_test:
      - expr: group by (alertname, node, quorum) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}

  - name: all nodes fail, which is one alert
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x23 0x24'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x15 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="vm1"}', values: '1x23 stale'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x23 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x23 0x24'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x15 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102",node="pve2",name="vm2"}', values: '1x23 stale'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102"}', values: '1x23 stale'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve2",node="pve2"}', values: '1x23 stale'}
    promql_expr_test:
      - expr: group by (alertname, node, quorum) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 7m30s
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}
      - expr: group by (alertname, node, quorum) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 8m30s
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}
          - {labels: '{alertname="ClusterUnreachable"}', value: 1}

  - name: Ceph fails later
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="vm1"}', values: '1x48'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x48'}
      - {series: 'ceph_pg_total{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '32x48'}
      - {series: 'ceph_pg_active{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '32x23 20x24'}
      - {series: 'ceph_pg_creating{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '0x48'}
      - {series: 'ceph_pg_stale{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '0x48'}
    promql_expr_test:
      - expr: group by (alertname, node, quorum) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 7m30s
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}
          - {labels: '{alertname="CephPGsInactive"}', value: 1}

  - name: Ceph fails together with the quorum
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="vm1"}', values: '1x48'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x48'}
      - {series: 'ceph_pg_total{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '32x48'}
      - {series: 'ceph_pg_active{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '32x7 20x40'}
      - {series: 'ceph_pg_creating{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '0x48'}
      - {series: 'ceph_pg_stale{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '0x48'}
    promql_expr_test:
      - expr: group by (alertname, node, quorum) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}
