# Guests that end without a task.
rule_files:
  - ../rules/ha.yaml
  - ../rules/guests.yaml
evaluation_interval: 15s
group_eval_order: [quorate-guest-restarts, quorate-ha-guests, quorate-guests, quorate-ha]
tests:
  - name: an HA guest that ends three times in 30 minutes; one without HA, and one that ends once
    interval: 1m
    input_series:
      - {series: 'quorate_guest_restart_timestamp_seconds{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/100"}', values: '-90000 50 110 170x40'}
      - {series: 'quorate_guest_restart_timestamp_seconds{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/101"}', values: '1 2 3 4x40'}
      - {series: 'quorate_guest_restart_timestamp_seconds{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/102"}', values: '1x43'}
      - {series: 'pve_ha_requested_state{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/100",state="started"}', values: '1x43'}
      - {series: 'pve_ha_requested_state{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/102",state="started"}', values: '1x43'}
      - {series: 'pve_guest_info{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/100",node="pve1",name="mail"}', values: '1x43'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x43'}
    alert_rule_test:
      - {eval_time: 1m, alertname: GuestRestartLoop}
      # Only in the text: no cause is named.
      - eval_time: 4m
        alertname: GuestRestartLoop
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, severity: warning, subject: guests}
            exp_annotations:
              summary: 'HA guest vm:100 (mail) ends again and again (a)'
              description: 'It has ended at least 3 times in 30 minutes, although no task has stopped it. HA started it again each time.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md
      - {eval_time: 35m, alertname: GuestRestartLoop}
