# Guests of a node whose pvestatd is dead or hangs.
rule_files: [../rules/guests.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-guest-restarts, quorate-guests]
tests:
  - name: a guest crashes behind its old status, loses that status, and is started
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x15'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x5 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve1",type="qemu"}', values: '_x6 1x9'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '1x5 stale'}
      - {series: 'quorate_guest_process_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web"}', values: '_ 0x9 1x4'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",cause="onboot"}', values: '_ 60x9 0x4'}
    alert_rule_test:
      - {eval_time: 4m, alertname: GuestDown}
      - {eval_time: 12m, alertname: GuestDown}
    promql_expr_test:
      - eval_time: 5m
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", cluster="a", id="qemu/100", node="pve1", name="web", severity="critical", subject="guests"}', value: 1}
      - eval_time: 10m
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", cluster="a", id="qemu/100", node="pve1", name="web", severity="critical", subject="guests"}', value: 1}

  - name: a guest whose name was never read has 15 minutes to start after the boot
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x20'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="orderly",before="",journal="read"}', values: '0x20'}
      - {series: 'quorate_guest_process_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="VM 100"}', values: '0x20'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="",cause="onboot"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 15m, alertname: GuestDown}
      # Only in the text: the guest has no name.
      - eval_time: 20m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, name: VM 100, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 does not run (a)'
              description: 'It should run on pve1, and no task has stopped it. It crashed, was killed for lack of memory, did not start, or was shut down from inside.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

  - name: pvestatd stops soon after a boot, and a guest that has started crashes
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x12'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x12'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '0+60x5 300x4 stale'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="orderly",before="",journal="read"}', values: '0x12'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '20x12'}
      - {series: 'quorate_guest_process_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web"}', values: '_x6 0x6'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",cause="onboot"}', values: '_x6 360x6'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="GuestDown", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{value: 1}]
