# The old values of an exporter neither hide, end nor raise a fault. pve1 has quorum, unless a test says otherwise.
# pve3 has no quorum, or its exporter is dead and its last samples have outlasted a restart of Prometheus.
rule_files:
  - ../rules/backups.yaml
  - ../rules/ceph-mon.yaml
  - ../rules/ceph-rebuild.yaml
  - ../rules/guests.yaml
  - ../rules/ha.yaml
  - ../rules/ha-forecast.yaml
  - ../rules/migration.yaml
  - ../rules/quorum.yaml
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, quorate-guests, quorate-storages, quorate-backups, quorate-backup-ages,
  quorate-storage-guests, quorate-storage-space, ceph-mon, ceph-away, ceph-context, ceph-health, quorate-ceph-rebuild, quorate-ha,
  quorate-ha-forecast, quorate-migration, quorate-pause, quorate-targets]
tests:
  - name: a storage is lost, and pve3 reports its node as offline
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="node/pve1"}', values: '0x8'}
    promql_expr_test:
      - {expr: 'count(quorate:storage_away)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: the storage of a node that is offline for the nodes with quorum is not lost
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve2/nas",node="pve2",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve2/nas"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve2"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="node/pve2"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:storage_away)', eval_time: 2m, exp_samples: []}

  - name: a guest has lost its storage, and pve3 reports that as available
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas"}', values: '1x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_storage_info{cluster="a",job="proxmox",instance="pve1",storage="nas",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:storage_needed_away)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest has lost its storage, and a dead exporter reports that as available
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '1x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas"}', values: '1x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_storage_info{cluster="a",job="proxmox",instance="pve1",storage="nas",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:storage_needed_away)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a shared storage is not back, although pve3 reports it as available on another node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve2/nas",node="pve2",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve2/nas"}', values: '0x8'}
      - {series: 'pve_storage_shared{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas"}', values: '1x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/nas"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve2"}', values: '1 1 0x8'}
    promql_expr_test:
      - {expr: 'count(quorate:storage_not_back)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a node is cut off from Ceph, and pve3 reports its storage as available
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/vm",node="pve1",storage="vm",plugintype="rbd"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/vm"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/vm",node="pve1",storage="vm",plugintype="rbd"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="storage/pve1/vm"}', values: '1x8'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1",source="ceph"}', values: '0x8'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve3",source="ceph"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:ceph_cut_off:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a node stays cut off from Ceph when its exporter fails
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve2/vm",node="pve2",storage="vm",plugintype="rbd"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve2/vm"}', values: '0x8'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve3",id="storage/pve2/vm",node="pve2",storage="vm",plugintype="rbd"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="storage/pve2/vm"}', values: '0 0 0 1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1 1 1 0x8'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1",source="ceph"}', values: '1x8'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve2",source="ceph"}', values: '0x8'}
    promql_expr_test:
      - {expr: 'count(present_over_time(quorate:ceph_cut_off:seen[5m]))', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(quorate:ceph_cut_off:lasting == 0)', eval_time: 2m, exp_samples: []}

  - name: a guest is down, and pve3 still has its tag no-alert
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve3",id="qemu/100",node="pve1",name="mail",tags="no-alert"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="qemu/100"}', values: '0x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_down:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest restarts again and again, and pve3 still has its tag no-alert
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve3",id="qemu/100",node="pve1",name="mail",tags="no-alert"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="qemu/100"}', values: '0x8'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1",state="started",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0+10x8'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GuestRestartLoop"})', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest is down, and pve3 still has its lock suspended
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x8'}
      - {series: 'pve_lock_state{cluster="a",job="proxmox",instance="pve3",state="suspended",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_down:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest is down, and pve3 still has its lock migrate
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x8'}
      - {series: 'pve_lock_state{cluster="a",job="proxmox",instance="pve3",state="migrate",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_down:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest runs, and pve3 still has its lock backup
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'pve_lock_state{cluster="a",job="proxmox",instance="pve3",state="backup",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_runs)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest is down, and pve3 still has its HA state freeze
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x8'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve3"}', values: '0x8'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve3",state="freeze",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_down:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest is down, and a dead exporter still has its HA state migrate
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '1x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x8'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve3",state="migrate",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_down:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest waits for its start after a boot, and pve3 still has its HA state freeze
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1",id="node/pve1"}', values: '60x8'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",node="pve1",cause="onboot",name="mail",id="qemu/100"}', values: '1x8'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve3"}', values: '0x8'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve3",state="freeze",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:guest_missing)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(quorate:guest_down:seen)', eval_time: 2m, exp_samples: []}

  - name: HA does not recover a guest, and pve3 reports it as running on its earlier node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve2",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve3",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="qemu/100"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve2"}', values: '0x8'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="disarmed",node="pve2",id="qemu/100"}', values: '90x8'}
    promql_expr_test:
      - {expr: 'max(quorate:ha_failover_disarmed)', eval_time: 2m, exp_samples: [{labels: '{}', value: 90}]}

  - name: a guest cannot fail over, and only pve3, which was removed from the cluster, misses nodes
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1",reason="MissingBridge",text="no bridge",id="qemu/100"}', values: '1x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve3",node_id="1",node="pve1"}', values: '0x8'}
    promql_expr_test:
      - {expr: 'count(quorate:failover_impossible:seen)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: the exporter of a VM is down, and pve3 has that VM on its earlier node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve2",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '1x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve3",id="qemu/100",node="pve1",name="mail"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="qemu/100"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:vm_accounted_for)', eval_time: 2m, exp_samples: []}

  - name: a dead exporter still reports a maintenance
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '1x8'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve3",id="node/pve2",state="maintenance"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(quorate:node_maintenance)', eval_time: 2m, exp_samples: []}

  - name: a node is down, and its dead exporter still reports that only corosync is
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '0x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve3"}', values: '0x8'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve3",source="corosync"}', values: '0x8'}
      - {series: 'quorate_source_stuck_seconds{cluster="a",job="proxmox",instance="pve3",source="corosync"}', values: '0x8'}
    promql_expr_test:
      - {expr: 'count(quorate:node_corosync_down)', eval_time: 2m, exp_samples: []}

  - name: Ceph has no room for a rebuild, and only pve3 still has that risk as accepted
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1"}', values: '0.9x8'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1",device_class="ssd",loss="osd"}', values: '0.95x8'}
      - {series: 'quorate_risk_accepted{cluster="a",job="proxmox",instance="pve3",risk="CephRebuildImpossible",of=""}', values: '1x8'}
      - {series: 'quorate_risk_accepted{cluster="a",job="proxmox",instance="pve3",risk="CephRebuildImpossible",of="ssd"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephRebuildImpossible"})', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}

  - name: no node has quorum, and an accepted risk stays accepted
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '0x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1"}', values: '0.9x8'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1",device_class="ssd",loss="osd"}', values: '0.95x8'}
      - {series: 'quorate_risk_accepted{cluster="a",job="proxmox",instance="pve3",risk="CephRebuildImpossible",of=""}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephRebuildImpossible"})', eval_time: 2m, exp_samples: []}

  - name: no node has quorum, and the tag no-alert still counts for a guest that restarts
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '0x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve3",id="cluster/a"}', values: '0x8'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="mail",tags="no-alert"}', values: '1x8'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1",state="started",id="qemu/100"}', values: '1x8'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '0+10x8'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GuestRestartLoop"})', eval_time: 2m, exp_samples: []}

  - name: the listed error of a VM counts only while its node is online
    interval: 15s
    input_series:
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="cluster/a"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve2"}', values: '1x8'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve4"}', values: '0x8'}
      - {series: 'quorate_guest_status{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve2",status="io-error"}', values: '1x8'}
      - {series: 'quorate_guest_status{cluster="a",job="proxmox",instance="pve1",id="qemu/102",node="pve4",status="io-error"}', values: '1x8'}
    promql_expr_test:
      - {expr: 'count by (vmid) (quorate:vm_halted:listed)', eval_time: 2m, exp_samples: [{labels: '{vmid="100"}', value: 1}]}
