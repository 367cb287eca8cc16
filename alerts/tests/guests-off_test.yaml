rule_files: [../rules/quorum.yaml, ../rules/starts.yaml, ../rules/guests-off.yaml, ../rules/guests.yaml, ../rules/ha.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-ha-guests, quorate-guests, quorate-pause, quorate-targets, quorate-starts, quorate-ha, quorate-outage, quorate-quorum,
  quorate-guests-off]
tests:
  - name: the guests of a lost node keep their names, until they run again
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{job="proxmox",cluster="east"}', values: '1x60'}
      - {series: 'corosync_quorate{job="proxmox",cluster="east"}', values: '1x60'}
      - {series: 'corosync_member_up{job="proxmox",cluster="east",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{job="proxmox",cluster="east",node="pve2",node_id="2"}', values: '1x3 0x56'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/100",node="pve2",name="web"}', values: '1x12 stale'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/100",node="pve1",name="web"}', values: '_x13 1x47'}
      - {series: 'pve_up{job="proxmox",cluster="east",id="qemu/100"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{job="proxmox",cluster="east",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/104",node="pve2",name="db"}', values: '1x23 stale'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/104",node="pve2"}', values: '_x24 1x36'}
      - {series: 'pve_up{job="proxmox",cluster="east",id="qemu/104"}', values: '1x23 0x36'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/105",node="pve2",name="old"}', values: '1x60'}
      - {series: 'pve_up{job="proxmox",cluster="east",id="qemu/105"}', values: '0x60'}
      - {series: 'quorate_node_failed{job="proxmox",cluster="east",node="pve2"}', values: '_x4 1x56'}
      - {series: 'quorate_guest_lost_info{job="proxmox",cluster="east",node="pve2",id="qemu/100",name="web",outcome="starts"}', values: '_x4 1x8 stale'}
      - {series: 'quorate_guest_lost_info{job="proxmox",cluster="east",node="pve2",id="qemu/104",name="db",outcome="no-ha"}', values: '_x4 1x56'}
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",node="pve2"}', values: '_x4 60x56'}
      - {series: 'quorate_guest_expected_restart_timestamp_seconds{job="proxmox",cluster="east",id="qemu/100"}', values: '_x4 190x8 stale'}
    promql_expr_test:
      - {expr: 'quorate:guest_off', eval_time: 45s, exp_samples: []}
      - expr: quorate:guest_off
        eval_time: 90s
        exp_samples:
          - {labels: 'quorate:guest_off{cluster="east",id="qemu/100",node="pve2",name="web"}', value: 60}
          - {labels: 'quorate:guest_off{cluster="east",id="qemu/104",node="pve2",name="db"}', value: 60}
      - expr: quorate:guest_restart:seconds
        eval_time: 90s
        exp_samples:
          - {labels: 'quorate:guest_restart:seconds{cluster="east",id="qemu/100",node="pve2",name="web"}', value: 100}
      - expr: quorate:guest_off
        eval_time: 12m
        exp_samples:
          - {labels: 'quorate:guest_off{cluster="east",id="qemu/104",node="pve2",name="db"}', value: 60}
  - name: without quorum, the guests of nodes that do not answer are off, and nothing restarts them
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{job="proxmox",cluster="east",instance="pve1:9921"}', values: '1x3 0x20'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9921"}', values: '1x3 0x20'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/100",node="pve2",name="web"}', values: '1x20'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",id="qemu/101",node="pve1",name="dns"}', values: '1x20'}
      - {series: 'pve_up{job="proxmox",cluster="east",id="qemu/100"}', values: '1x20'}
      - {series: 'pve_up{job="proxmox",cluster="east",id="qemu/101"}', values: '1x20'}
      - {series: 'pve_ha_requested_state{job="proxmox",cluster="east",id="qemu/100",state="started"}', values: '1x20'}
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",node="pve2"}', values: '_x4 60x56'}
      - {series: 'quorate_guest_lost_info{cluster="east",job="proxmox",instance="pve1",node="pve2",id="qemu/100",name="web",outcome="unknown"}', values: '_x4 1x16'}
    promql_expr_test:
      - expr: quorate:guest_off
        eval_time: 2m
        exp_samples:
          - {labels: 'quorate:guest_off{cluster="east",id="qemu/100",node="pve2",name="web"}', value: 60}
      - {expr: 'quorate:guest_restart:seconds', eval_time: 2m, exp_samples: []}
  - name: an exporter that was off does not date the loss of a guest back
    interval: 15s
    input_series:
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve3",id="qemu/100",name="web",cause="node_lost"}', values: '700'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="east",instance="pve2",node="pve3",id="qemu/100",name="web",cause="node_lost"}', values: '500'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="east",instance="pve3",node="pve3",id="qemu/100",name="web",cause="interrupted"}', values: '900'}
    promql_expr_test:
      - {expr: 'max(quorate:guest_not_running)', eval_time: 0s, exp_samples: [{labels: '{}', value: 700}]}
  - name: a guest is not off since the loss of its node if the node ran on
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{job="proxmox",cluster="east",instance="pve3"}', values: '1 0x2 stale 1'}
      - {series: 'quorate_guests_running{job="proxmox",cluster="east",instance="pve3",node="pve3"}', values: '1x3 stale 0'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve3",id="qemu/100",name="web",cause="node_lost"}', values: '_x5 10'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="east",instance="pve3",node="pve3",id="qemu/100",name="web",cause="interrupted"}', values: '_x5 70'}
    promql_expr_test:
      - {expr: 'max(quorate:guest_not_running)', eval_time: 75s, exp_samples: [{labels: '{}', value: 70}]}
  # pve2 joins corosync at 3m, and has pmxcfs from 6m. Until then, its guests have their old status. 101 is deleted at 7m, and 100 runs at 8m.
  - name: a guest stays off after the return of its node, until it is seen running or is deleted
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",cluster="east",instance="pve1"}', values: '1x40'}
      - {series: 'pve_cluster_quorum{job="proxmox",cluster="east",instance="pve1"}', values: '1x40'}
      - {series: 'corosync_quorate{job="proxmox",cluster="east",instance="pve1"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",cluster="east",instance="pve1",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",cluster="east",instance="pve1",node="pve2",node_id="2"}', values: '1x3 0x7 1x28'}
      - {series: 'pve_up{job="proxmox",cluster="east",instance="pve1",id="node/pve2"}', values: '1x3 0x19 1x16'}
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve2"}', values: '_x4 60x7 stale'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",instance="pve1",id="qemu/100",node="pve2",name="web"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",cluster="east",instance="pve1",id="qemu/100"}', values: '1x23 0x7 1x8'}
      - {series: 'quorate_guest_lost_info{job="proxmox",cluster="east",instance="pve1",id="qemu/100",node="pve2",name="web",outcome="no-ha"}', values: '_x4 1x7 stale'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",instance="pve1",id="qemu/101",node="pve2",name="db"}', values: '1x27 stale'}
      - {series: 'pve_up{job="proxmox",cluster="east",instance="pve1",id="qemu/101"}', values: '1x23 0x3 stale'}
      - {series: 'quorate_guest_lost_info{job="proxmox",cluster="east",instance="pve1",id="qemu/101",node="pve2",name="db",outcome="no-ha"}', values: '_x4 1x7 stale'}
    promql_expr_test:
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 3m, exp_samples: [{labels: '{id="qemu/100"}', value: 1}, {labels: '{id="qemu/101"}', value: 1}]}
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 3m15s, exp_samples: [{labels: '{id="qemu/100"}', value: 1}, {labels: '{id="qemu/101"}', value: 1}]}
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 5m, exp_samples: [{labels: '{id="qemu/100"}', value: 1}, {labels: '{id="qemu/101"}', value: 1}]}
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 7m, exp_samples: [{labels: '{id="qemu/100"}', value: 1}]}
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 8m, exp_samples: []}
  - name: the guests of a node without quorum are off after its reset, and not before
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",cluster="east",instance="pve1"}', values: '1x5 0x3 1x10'}
      - {series: 'quorate_guests_running{job="proxmox",cluster="east",instance="pve1",node="pve1"}', values: '1x5 stale _x3 0x10'}
      - {series: 'quorate_boot_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve1",reason="unknown",before="",journal="read"}', values: '1x5 stale _x3 140x10'}
      - {series: 'quorate_guest_affected_info{job="proxmox",cluster="east",instance="pve1",node="pve1",id="qemu/100",effect="reset"}', values: '_x2 1x3 stale'}
      - {series: 'up{job="proxmox",cluster="east",instance="pve2"}', values: '1x20'}
      - {series: 'quorate_guests_running{job="proxmox",cluster="east",instance="pve2",node="pve2"}', values: '1x20'}
      - {series: 'quorate_boot_timestamp_seconds{job="proxmox",cluster="east",instance="pve2",node="pve2",reason="unknown",before="",journal="read"}', values: '1x20'}
      - {series: 'quorate_guest_affected_info{job="proxmox",cluster="east",instance="pve2",node="pve2",id="qemu/101",effect="reset"}', values: '_x2 1x3 stale'}
    promql_expr_test:
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 1m, exp_samples: []}
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 2m, exp_samples: [{labels: '{id="qemu/100"}', value: 1}]}
      - {expr: 'group by (id) (quorate:guest_off)', eval_time: 5m, exp_samples: [{labels: '{id="qemu/100"}', value: 1}]}
  - name: a guest is off at once after an outage or a boot, and otherwise after 30 s
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",cluster="outage",instance="pve1"}', values: '1x8'}
      - {series: 'pve_cluster_quorum{job="proxmox",cluster="outage",instance="pve1"}', values: '0x7 1'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="outage",instance="pve1",node="pve2",id="qemu/100",name="web",cause="ha"}', values: '_x8 115'}
      - {series: 'quorate_boot_timestamp_seconds{job="proxmox",cluster="boot",instance="pve1",node="pve1",reason="unknown",before="",journal="read"}', values: '_x8 110'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="boot",instance="pve1",node="pve1",id="qemu/100",name="web",cause="ha"}', values: '_x8 115'}
      - {series: 'quorate_boot_timestamp_seconds{job="proxmox",cluster="move",instance="pve1",node="pve1",reason="unknown",before="",journal="read"}', values: '1x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",cluster="move",instance="pve1",node="pve1",id="lxc/101",name="dns",cause="ha"}', values: '_x8 115'}
    promql_expr_test:
      - {expr: 'group by (cluster) (quorate:guest_off)', eval_time: 2m, exp_samples: [{labels: '{cluster="outage"}', value: 1}, {labels: '{cluster="boot"}', value: 1}]}
