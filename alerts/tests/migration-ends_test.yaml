# An alert about a VM does not end because the exporter of its node is down.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml, ../rules/migration.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-targets, quorate-migration]
tests:
  - name: a VM is halted while the exporter restarts
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x3 1x36'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'qemu_vm_halted{cluster="a",job="proxmox",instance="pve2:9921",vmid="100",status="io-error"}', values: '1x19 stale _x3 1x8 stale'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="VMStoppedByError", alertstate="firing"})', exp_samples: [{labels: '{vmid="100"}', value: 1}]}
      - {eval_time: 5m30s, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="VMStoppedByError", alertstate="firing"})', exp_samples: [{labels: '{vmid="100"}', value: 1}]}
      - {eval_time: 6m15s, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="VMStoppedByError", alertstate="firing"})', exp_samples: [{labels: '{vmid="100"}', value: 1}]}
      - {eval_time: 9m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="VMStoppedByError", alertstate="firing"})', exp_samples: []}

  - name: the node of a halted VM is lost, and HA moves the VM
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x9 0x30'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2"}', values: '1x19 stale'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1"}', values: '_x20 1x20'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve2:9921",vmid="100",status="io-error"}', values: '1x9 stale'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS{alertname="VMStoppedByError", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 6m, expr: 'count(ALERTS{alertname="VMStoppedByError", alertstate="firing"})', exp_samples: []}

  # The lock stays in the configuration of the VM, so the other nodes go on reporting it.
  - name: at 5m, the source of one stalled migration dies, and only the exporter of another source stops
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x40'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9221"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9221",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9221",node="pve3",node_id="3"}', values: '1x19 0x20'}
      - {series: 'pve_lock_state{job="proxmox",instance="pve1:9221",id="qemu/102",state="migrate"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x19 0x20'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve2:9221",node="pve2",node_id="2"}', values: '1x19 stale'}
      - {series: 'qemu_migration_active{job="proxmox",instance="pve2:9221",vmid="102"}', values: '1x19 stale'}
      - {series: 'qemu_migration_converging{job="proxmox",instance="pve2:9221",vmid="102"}', values: '0x19 stale'}
      - {series: 'pve_lock_state{job="proxmox",instance="pve1:9221",id="qemu/103",state="migrate"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve3:9221"}', values: '1x19 0x20'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve3:9221",node="pve3",node_id="3"}', values: '1x19 stale'}
      - {series: 'qemu_migration_active{job="proxmox",instance="pve3:9221",vmid="103"}', values: '1x19 stale'}
      - {series: 'qemu_migration_converging{job="proxmox",instance="pve3:9221",vmid="103"}', values: '0x19 stale'}
    promql_expr_test:
      - eval_time: 4m30s
        expr: 'count by (vmid) (ALERTS{alertname="MigrationNotConverging",alertstate="firing"})'
        exp_samples: [{labels: '{vmid="102"}', value: 1}, {labels: '{vmid="103"}', value: 1}]
      - eval_time: 8m
        expr: 'count by (vmid) (ALERTS{alertname="MigrationNotConverging",alertstate="firing"})'
        exp_samples: [{labels: '{vmid="102"}', value: 1}]
