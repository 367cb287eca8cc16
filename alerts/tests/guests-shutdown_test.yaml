# Three guests are off from 1:00. Their node is shut down at 2:00, and is back at 12:00.
# vm:100 has crashed, a task has stopped vm:101, and HA will move vm:102.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml]
evaluation_interval: 30s
group_eval_order: [quorate-outage, quorate-pause, quorate-targets, quorate-quorum, quorate-guests]
tests:
  - name: a guest that was down before the shutdown of its node is down until it runs
    interval: 30s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x30'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x3 0x19 1x6'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x4 0x19 stale'}
      - {series: 'quorate_node_absent_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x4 120x19 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail"}', values: '1x30'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1 1 0x21 1x6'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve2"}', values: '1x3 stale'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve2",name="mail",cause="onboot"}', values: '_ _ 60 60 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve2",name="web"}', values: '1x30'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1 1 0x21 1x6'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/101",node="pve2"}', values: '1x2 0 stale'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/101",node="pve2",name="web",cause="onboot"}', values: '_ _ 60 0 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/102",node="pve2",name="db"}', values: '1x30'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/102"}', values: '1 1 0x21 1x6'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102",node="pve2"}', values: '1x3 stale'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/102",node="pve2",name="db",cause="ha"}', values: '_ _ 60 60 stale'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/102",name="db",outcome="starts"}', values: '_x4 1x19 stale'}
    promql_expr_test:
      - {eval_time: 3m, expr: 'group by (id) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: []}
      - {eval_time: 4m, expr: 'group by (id) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{id="qemu/100"}', value: 1}]}
      - {eval_time: 11m, expr: 'group by (id) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{id="qemu/100"}', value: 1}]}
      - {eval_time: 14m, expr: 'group by (id) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: []}
