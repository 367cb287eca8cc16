# Guests that are lost in an outage of the whole cluster.
rule_files: [../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-targets]
tests:
  - name: quorum is lost from 2m to 5m; HA is disarmed; pve2 ran an HA guest, and that of pve3 was stopped before
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x7 0x11 1x20'}
      - {series: 'pve_cluster_quorum{job="proxmox",instance="pve1:9921"}', values: '1x7 0x11 1x20'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x7 0x32'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x7 0x32'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/102",node="pve2",name="db"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/103",node="pve3",name="web"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/102"}', values: '1x7 stale'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/103"}', values: '0x7 stale'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1:9921",id="qemu/102",node="pve2",name="db",outcome="disarmed"}', values: '_x20 1x20'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1:9921",id="qemu/103",node="pve3",name="web",outcome="disarmed"}', values: '_x20 1x20'}
    promql_expr_test:
      - eval_time: 6m
        expr: 'count by (node, guests) (ALERTS{alertname="NodeDown",alertstate="firing"})'
        exp_samples: [{labels: '{node="pve2",guests="off"}', value: 1}]

  - name: a guest is off before all nodes fall silent
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x8 0x20'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x8 0x20'}
      - {series: 'quorate:guest_node_lost{id="qemu/102",node="pve2",name="db"}', values: '_x4 30x4 stale'}
    alert_rule_test:
      # Only in the text: the guests.
      - eval_time: 5m
        alertname: ClusterUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, subject: quorum}
            exp_annotations:
              summary: No node of the cluster answers
              description: >-
                All nodes are down, or Prometheus cannot reach them. The state of the guests is unknown. 1 guest may be off: vm:102 (db).
                No other alert of this cluster can fire.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterUnreachable.md
