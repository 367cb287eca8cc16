# A node that is too hot switches itself off.
rule_files: [../rules/quorum.yaml, ../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-hardware-weeks, quorate-pause, quorate-targets, quorate-disk-lists, quorate-local-pools, quorate-outage, quorate-quorum,
  quorate-disks, quorate-temperatures]
tests:
  - name: the alerts stay until the node is back and cool
    interval: 1m
    input_series:
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.0",state="ok"}', values: 1x39 stale _x18 1x20}
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x39 0x19 1x20'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox", instance="pve1:9921", chip="a", sensor="t"}', values: '101x39 stale _x18 50x20'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox", instance="pve1:9921", chip="a", sensor="t"}', values: '100x39 stale _x18 100x20'}
      - {series: 'quorate_disk_temperature_celsius{job="proxmox", instance="pve1:9921", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="osd.0"}', values: '80x39 stale _x18 40x20'}
      - {series: 'quorate_disk_temperature_limit_celsius{job="proxmox", instance="pve1:9921", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="osd.0"}', values: '70x39 stale _x18 70x20'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"Temperature.*|DiskHot", alertstate="firing"})'
        eval_time: 40m
        exp_samples: [{labels: '{alertname="TemperatureCritical"}', value: 1}, {labels: '{alertname="DiskHot"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"Temperature.*|DiskHot", alertstate="firing"})'
        eval_time: 55m
        exp_samples: [{labels: '{alertname="TemperatureCritical"}', value: 1}, {labels: '{alertname="DiskHot"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"Temperature.*|DiskHot", alertstate="firing"})'
        eval_time: 64m
        exp_samples: []

  - name: a CPU is hot for a moment before its node is switched off
    interval: 1m
    input_series:
      - {series: 'up{cluster="a", job="proxmox", instance="pve1:9921"}', values: '1x5 0x10'}
      - {series: 'node_hwmon_temp_celsius{cluster="a", job="proxmox", instance="pve1:9921", chip="a", sensor="t"}', values: '50x4 101 stale'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="a", job="proxmox", instance="pve1:9921", chip="a", sensor="t"}', values: '100x5 stale'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"Temperature.*", alertstate="firing"})'
        eval_time: 15m
        exp_samples: []
  - name: Prometheus reads damaged pools once, and is then cut off
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1 0x20'}
      - {series: 'quorate_zfs_pool_state{job="proxmox", instance="pve1:9921", node="pve1", pool="tank", state="suspended"}', values: '1 stale'}
      - {series: 'quorate_thin_pool_failed{job="proxmox", instance="pve1:9921", node="pve1", pool="pve/data"}', values: '1 stale'}
    alert_rule_test:
      - {eval_time: 5m, alertname: ZFSPoolUnavailable}
      - {eval_time: 5m, alertname: ThinPoolMetadataFull}
      - {eval_time: 20m, alertname: ZFSPoolDegraded}
