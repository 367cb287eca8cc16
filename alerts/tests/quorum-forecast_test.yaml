# The message about a lost node promises no restart that the forecast rules out.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml, ../rules/ha-forecast.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-pause, quorate-targets, quorate-outage, quorate-guests, quorate-ha-forecast, quorate-quorum]
tests:
  - name: one of two HA guests has a local disk
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x4 0x20'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x4 0x20'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve2", name="db", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/100"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", name="web", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x90'}
      - {series: 'pve_ha_requested_state{job="proxmox", instance="pve1:9921", id="qemu/100", state="started"}', values: '1x30'}
      - {series: 'pve_ha_requested_state{job="proxmox", instance="pve1:9921", id="qemu/101", state="started"}', values: '1x30'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve2", outcome="stays-off", target="pve1"}', values: '1x4 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", outcome="starts", target="pve1"}', values: '1x4 stale'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1",node="pve2",id="qemu/100",name="db",outcome="stays-off"}', values: '_x5 1x20'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '_x5 1x20'}
    alert_rule_test:
      - eval_time: 9m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {severity: critical, subject: quorum, node: pve2, guests: 'off'}
            exp_annotations:
              summary: 'Node pve2 does not answer'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. About 2 minutes after the loss, HA restarts 1 guest: vm:101 (web). 1 HA guest cannot start on another node: vm:100 (db). If a restart by HA fails, you get another message.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
