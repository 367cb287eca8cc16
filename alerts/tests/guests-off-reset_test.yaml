# After a reset, a node reports its guests as off since its boot. Another node can still show them as running when quorum returns.
rule_files: [../rules/quorum.yaml, ../rules/starts.yaml, ../rules/guests-off.yaml, ../rules/guests.yaml, ../rules/ha.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-ha-guests, quorate-guests, quorate-pause, quorate-targets, quorate-starts, quorate-ha, quorate-outage, quorate-quorum,
  quorate-guests-off]
tests:
  - name: a guest stays off while another guest of its node runs
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x12'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x5 1x6'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve3:9921",id="qemu/101",node="pve2",name="web",type="qemu",template="0"}', values: '1x12'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3:9921",id="qemu/101"}', values: '_x6 1x1 0x1 1x2'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/101",node="pve2",name="web",cause="ha"}', values: '_x2 20x7 0x2'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",reason="ha_watchdog",before="",journal="read"}', values: '_x2 20x10'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '0x5 1x6'}
    promql_expr_test:
      - expr: quorate:guest_off
        eval_time: 105s
        exp_samples: [{labels: 'quorate:guest_off{cluster="a",id="qemu/101",node="pve2",name="web"}', value: 20}]
      - {expr: 'quorate:guest_off', eval_time: 180s}
