# HA guests that crash seldom.
rule_files: [../rules/guests.yaml]
evaluation_interval: 15m
group_eval_order: [quorate-guest-restarts, quorate-guests]
tests:
  - name: it crashes again in the next night, on another node
    interval: 15m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x110'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",state="started"}', values: '1x110'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x110'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '_x96 86390x14'}
    alert_rule_test:
      - {eval_time: 15m, alertname: GuestRestartLoop}
      - eval_time: 24h
        alertname: GuestRestartLoop
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, severity: warning, subject: guests}
            exp_annotations:
              summary: 'HA guest vm:100 ends again and again (a)'
              description: 'It has ended at least twice in about a day, although no task has stopped it. HA started it again each time.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md
      - {eval_time: 24h30m, alertname: GuestRestartLoop}

  - name: it crashes again after 26 hours
    interval: 15m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x110'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",state="started"}', values: '1x110'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x110'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '_x104 93590x6'}
    alert_rule_test:
      - {eval_time: 26h, alertname: GuestRestartLoop}
