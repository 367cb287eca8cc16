# Guests that are lost in an outage of the whole cluster.
rule_files: [../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-targets]
tests:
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
