# Guests that end without a task.
rule_files:
  - ../rules/guests.yaml
evaluation_interval: 15s
tests:
  - name: an HA guest that ends three times in 30 minutes; one without HA, and one that ends twice
    interval: 1m
    input_series:
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",instance="pve1:9921",id="qemu/100"}', values: '1 2 3 4x40'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",instance="pve1:9921",id="qemu/101"}', values: '1 2 3 4x40'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",instance="pve1:9921",id="qemu/102"}', values: '1 2 3x41'}
      - {series: 'pve_ha_requested_state{cluster="a",instance="pve1:9921",id="qemu/100",state="started"}', values: '1x43'}
      - {series: 'pve_ha_requested_state{cluster="a",instance="pve1:9921",id="qemu/102",state="started"}', values: '1x43'}
      - {series: 'pve_guest_info{cluster="a",instance="pve1:9921",id="qemu/100",node="pve1",name="mail"}', values: '1x43'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x43'}
    alert_rule_test:
      - {eval_time: 2m, alertname: GuestRestartLoop}
      - eval_time: 4m
        alertname: GuestRestartLoop
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, severity: warning, subject: guests}
            exp_annotations:
              summary: 'HA guest vm:100 (mail) ends again and again (a)'
              description: 'It has ended at least 3 times in 30 minutes, although no task has stopped it. HA started it again each time.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md
      - {eval_time: 35m, alertname: GuestRestartLoop}

  - name: a lock counts while a task that can hold it runs on its node or that is unknown, and always for a guest that was suspended
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",instance="pve1:9921",id="qemu/100",node="pve1",name="a"}', values: '1x10'}
      - {series: 'pve_guest_info{cluster="a",instance="pve1:9921",id="qemu/101",node="pve1",name="b"}', values: '1x10'}
      - {series: 'pve_guest_info{cluster="a",instance="pve1:9921",id="qemu/102",node="pve2",name="c"}', values: '1x10'}
      - {series: 'pve_up{cluster="a",instance="pve1:9921",id="qemu/100"}', values: '0x10'}
      - {series: 'pve_up{cluster="a",instance="pve1:9921",id="qemu/101"}', values: '0x10'}
      - {series: 'pve_up{cluster="a",instance="pve1:9921",id="qemu/102"}', values: '0x10'}
      - {series: 'pve_lock_state{cluster="a",instance="pve1:9921",id="qemu/100",state="snapshot"}', values: '1x10'}
      - {series: 'pve_lock_state{cluster="a",instance="pve1:9921",id="qemu/101",state="suspended"}', values: '1x10'}
      - {series: 'pve_lock_state{cluster="a",instance="pve1:9921",id="qemu/102",state="backup"}', values: '1x10'}
      - {series: 'pve_guest_info{cluster="a",instance="pve1:9921",id="qemu/103",node="pve1",name="d"}', values: '1x10'}
      - {series: 'pve_up{cluster="a",instance="pve1:9921",id="qemu/103"}', values: '0x10'}
      - {series: 'pve_lock_state{cluster="a",instance="pve1:9921",id="qemu/103",state="backup"}', values: '1x10'}
      - {series: 'quorate_guest_tasks_running{cluster="a",instance="pve1:9921",node="pve1",kind="other"}', values: '1x4 0x5'}
      - {series: 'quorate_guest_tasks_running{cluster="a",instance="pve1:9921",node="pve1",kind="backup"}', values: '0x7 1x2'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x10'}
    promql_expr_test:
      - expr: group by (id) (quorate:guest_locked{id=~"qemu/10[03]"})
        eval_time: 9m
        exp_samples: [{labels: '{id="qemu/103"}', value: 1}]
      - expr: count(quorate:guest_locked)
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 4}]
      - expr: quorate:guest_locked
        eval_time: 6m
        exp_samples:
          - {labels: 'quorate:guest_locked{cluster="a",id="qemu/101"}', value: 1}
          - {labels: 'quorate:guest_locked{cluster="a",id="qemu/102"}', value: 1}
