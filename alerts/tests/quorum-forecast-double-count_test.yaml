# Ceph and corosync miss a node some seconds before Proxmox VE calls it offline. A forecast of that moment counts the loss twice.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml, ../rules/ha-forecast.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-pause, quorate-targets, quorate-outage, quorate-guests, quorate-ha-forecast, quorate-quorum]
tests:
  - name: an outcome counts for the message if it lasted for three scrapes
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x60'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x20 0x39'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x60'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x18 0x41'}
      # db: a monitor has failed 45 s before the node
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve2", name="db", template="0"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/100"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{job="proxmox", instance="pve1:9921", id="qemu/100", state="started"}', values: '1x60'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve2", outcome="starts", target="pve1"}', values: '1x17 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve2", outcome="stays-off", target="pve1"}', values: '_x18 1 1 1 stale'}
      # web: only the moment of the loss
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", name="web", template="0"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{job="proxmox", instance="pve1:9921", id="qemu/101", state="started"}', values: '1x60'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", outcome="starts", target="pve1"}', values: '1x18 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", outcome="stays-off", target="pve1"}', values: '_x19 1 1 stale'}
      # mail: the last forecast is unknown
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/102", node="pve2", name="mail", template="0"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/102"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{job="proxmox", instance="pve1:9921", id="qemu/102", state="started"}', values: '1x60'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/102", node="pve2", outcome="stays-off", target="pve1"}', values: '1x19 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/102", node="pve2", outcome="unknown", target="pve1"}', values: '_x20 1 stale'}
      # wiki: memory is short, and then comes the moment of the loss
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/103", node="pve2", name="wiki", template="0"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/103"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{job="proxmox", instance="pve1:9921", id="qemu/103", state="started"}', values: '1x60'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/103", node="pve2", outcome="may-not-start", target="pve1"}', values: '1x18 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/103", node="pve2", outcome="stays-off", target="pve1"}', values: '_x19 1 1 stale'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1",node="pve2",id="qemu/100",name="db",outcome="starts"}', values: '_x21 1x39'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '_x21 1x39'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1",node="pve2",id="qemu/102",name="mail",outcome="starts"}', values: '_x21 1x39'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1",node="pve2",id="qemu/103",name="wiki",outcome="starts"}', values: '_x21 1x39'}
    alert_rule_test:
      - eval_time: 5m30s
        alertname: NodeDown
        exp_alerts: &message
          - exp_labels: {severity: critical, subject: quorum, node: pve2, guests: 'off'}
            exp_annotations:
              summary: 'Node pve2 does not answer'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. About 2 minutes after the loss, HA restarts 1 guest: vm:101 (web). 3 HA guests may not start on another node: vm:100 (db), vm:102 (mail), vm:103 (wiki). If a restart by HA fails, you get another message.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
      # Only in the text: it must not change.
      - {eval_time: 5m45s, alertname: NodeDown, exp_alerts: *message}
      # Only in the text: it must not change.
      - {eval_time: 6m, alertname: NodeDown, exp_alerts: *message}
      # Only in the text: it must not change.
      - {eval_time: 8m, alertname: NodeDown, exp_alerts: *message}
