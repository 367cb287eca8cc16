# What Proxmox VE or an exporter forgets, and what is not a sign that a guest runs.
rule_files: [../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-targets]
tests:
  - name: after a boot, a guest counts as soon as its start was tried
    interval: 15s
    input_series:
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '0+15x60'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2",name="pve2"}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x60'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve2",type="qemu"}', values: '1x60'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '_x4 60x56'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve2",name="web",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '0x60'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/101",node="pve2",type="qemu"}', values: '1x60'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/101"}', values: '-500x60'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100"}', values: '1x60'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100",name="mail",cause="onboot"}', values: '60x60'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/101"}', values: '1x60'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/101",name="web",cause="onboot"}', values: '60x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 4m30s, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}

  - name: the alert does not end when the node fails, but when the guest runs
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x19 1x20'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x19 1x20'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '5000+15x60'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2",name="pve2"}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x49 1x10'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve2",type="qemu"}', values: '1x19 stale _x19 1x20'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x19 stale'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100"}', values: '1x19 stale _x19 1x20'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100",name="mail",cause="onboot"}', values: '60x19 stale _x19 60x9 0x10'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}
      - {eval_time: 9m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}
      - {eval_time: 12m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}
      - {eval_time: 13m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: []}

  - name: a node without quorum does not hide a crash with its old values
    interval: 15s
    input_series:
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '5000+15x60'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2",name="pve2"}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x3 0x56'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100",node="pve2",type="qemu"}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3:9921",id="cluster/a"}', values: '0x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="cluster/a"}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve3:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100"}', values: '1x60'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100",name="mail",cause="onboot"}', values: '_x4 60x56'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}

  - name: a guest is still off when its node fails again
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x7 1x23 0x20'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x7 0x7 1x23 0x20'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x7 1x31 2x20'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x7 1x31 2x20'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '5000+15x60'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2",name="pve2"}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x15 0x44'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x8 1x7 stale _x23 1x20'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x8 1x7 stale'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve2",node="pve2",id="qemu/100"}', values: '0x7 stale _x7 1x23 stale'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve2",node="pve2",id="qemu/100",name="mail",cause="interrupted"}', values: '_x16 200x23 stale'}
    promql_expr_test:
      - {eval_time: 7m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestStillDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}
      - {eval_time: 14m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="GuestStillDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",id="qemu/100"}', value: 1}]}
