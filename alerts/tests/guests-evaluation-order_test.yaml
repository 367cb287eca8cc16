# The groups are in the worst order.
rule_files: [../rules/guests.yaml, ../rules/ha.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-guests, quorate-ha-guests, quorate-ha]
tests:
  - name: an HA guest that does not start at boot is still down after a gap in the data
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x31 0x3 1x30'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve1"}', values: '1x31 stale _x3 1x30'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x31 stale _x3 0x30'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="db"}', values: '1x31 stale _x3 1x30'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1",id="qemu/100",state="started"}', values: '1x31 stale _x3 1x30'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1"}', values: '0x31 stale _x3 0x30'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="db",cause="ha"}', values: '1x31 stale _x3 1x30'}
    promql_expr_test:
      - {eval_time: 7m, expr: 'count(ALERTS{alertname="GuestDown",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 9m30s, expr: 'count(ALERTS{alertname="GuestDown",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a guest that its exporter does not report as off has no alert, whatever its status and options are
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x20'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x20'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="db"}', values: '1x20'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count(ALERTS{alertname="GuestDown",alertstate="firing"})', exp_samples: []}
