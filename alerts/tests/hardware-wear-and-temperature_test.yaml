# Alerts that compare with the values of days ago.
rule_files: [../rules/quorum.yaml, ../rules/hardware.yaml]
evaluation_interval: 1h
group_eval_order: [quorate-outage, quorate-hardware-weeks, quorate-pause, quorate-targets, quorate-disk-lists, quorate-local-pools, quorate-quorum,
  quorate-disks, quorate-temperatures]
tests:
  - name: of three SSDs, one wears out soon, one is idle above the threshold, and one is new and busy
    interval: 1h
    input_series:
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="S4510",serial="A",use="osd.1",state="ok"}', values: 1x300}
      - {series: 'quorate_disk_wear_ratio{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="S4510",serial="A",use="osd.1"}', values: '0.80x120 0.82x120 0.84x100'}
      - {series: 'quorate_disk_wear_ratio{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="S4510",serial="B",use="osd.2"}', values: '0.97x340'}
      - {series: 'quorate_disk_wear_ratio{job="proxmox",instance="pve1:9221",node="pve1",device="sdc",path="/dev/sdc",model="S4510",serial="C",use="osd.3"}', values: '0x120 0.01x120 0.02x100'}
    promql_expr_test:
      - expr: group by (serial) (ALERTS{alertname="DiskWearOut", alertstate="firing"})
        eval_time: 4d
        exp_samples: [{labels: '{serial="B"}', value: 1}]
    alert_rule_test:
      - {eval_time: 0m, alertname: DiskWearOut}
      - eval_time: 12d
        alertname: DiskWearOut
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'S4510', serial: 'A', use: 'osd.1'}
            exp_annotations:
              summary: 'Disk of osd.1 on pve1 is nearly worn out: /dev/sda, S4510, serial A'
              description: '84% of the rated endurance is used. Errors become more likely at its end.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskWearOut.md
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sdb', path: '/dev/sdb', model: 'S4510', serial: 'B', use: 'osd.2'}
            exp_annotations:
              summary: 'Disk of osd.2 on pve1 is nearly worn out: /dev/sdb, S4510, serial B'
              description: '97% of the rated endurance is used. Errors become more likely at its end.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskWearOut.md

  - name: a fan fails, and later the CPU reaches its critical temperature
    interval: 5m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x700'}
      - {series: 'node_hwmon_temp_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '45x600 82x50 100x50'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '100x700'}
      # A board with a wrong critical temperature, and a CPU that is busy each night.
      - {series: 'node_hwmon_temp_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="thermal_thermal_zone0",sensor="temp1"}', values: '28x700'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="thermal_thermal_zone0",sensor="temp1"}', values: '20.8x700'}
      - {series: 'node_hwmon_temp_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_1",sensor="temp1"}', values: '45x200 82x20 45x380 82x100'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_1",sensor="temp1"}', values: '100x700'}
    alert_rule_test:
      - {eval_time: 50h, alertname: TemperatureUnusual, exp_alerts: []}
      - {eval_time: 53h, alertname: TemperatureCritical, exp_alerts: []}
      - eval_time: 57h
        alertname: TemperatureCritical
        exp_alerts:
          - exp_labels: {severity: critical, subject: hardware, cluster: east, node: pve1, chip: platform_coretemp_0, sensor: temp1}
            exp_annotations:
              summary: 'pve1 is too hot (east)'
              description: 'Sensor temp1 of platform_coretemp_0 measures 100 °C, which is its critical temperature. The node can switch itself off.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureCritical.md
    promql_expr_test:
      - eval_time: 53h
        expr: 'ALERTS{alertname="TemperatureUnusual", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="TemperatureUnusual", alertstate="firing", severity="warning", subject="hardware", cluster="east", node="pve1", chip="platform_coretemp_0", sensor="temp1"}', value: 1}
      - {eval_time: 53h, expr: 'max(quorate:temperature_high{cluster="east", node="pve1", chip="platform_coretemp_0", sensor="temp1"})', exp_samples: [{labels: '{}', value: 82}]}

  - name: an AMD CPU has no critical temperature, an old one has an offset in Tctl, and a board has a sensor that is not connected
    interval: 5m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x40'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:18_3",chip_name="k10temp"}', values: '1x40'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:18_3",sensor="temp1"}', values: '95.2x20 99x20'}
      - {series: 'node_hwmon_sensor_label{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:18_3",sensor="temp1",label="Tctl"}', values: '1x40'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:19_3",chip_name="k10temp"}', values: '1x40'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:19_3",sensor="temp1"}', values: '97x40'}
      - {series: 'node_hwmon_sensor_label{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:19_3",sensor="temp1",label="Tctl"}', values: '1x40'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:19_3",sensor="temp2"}', values: '70x40'}
      - {series: 'node_hwmon_sensor_label{job="proxmox",instance="pve1:9221",chip="pci0000:00_0000:00:19_3",sensor="temp2",label="Tdie"}', values: '1x40'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="platform_nct6775_656",chip_name="nct6779"}', values: '1x40'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="platform_nct6775_656",sensor="temp1"}', values: '115x40'}
      - {series: 'node_hwmon_sensor_label{job="proxmox",instance="pve1:9221",chip="platform_nct6775_656",sensor="temp1",label="AUXTIN0"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 90m, alertname: TemperatureCritical, exp_alerts: []}
    promql_expr_test:
      - eval_time: 3h
        expr: 'ALERTS{alertname="TemperatureCritical", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="TemperatureCritical", alertstate="firing", severity="critical", subject="hardware", node="pve1", chip="pci0000:00_0000:00:18_3", sensor="temp1"}', value: 1}
      - {eval_time: 3h, expr: 'max(quorate:temperature_critical:seen{node="pve1", chip="pci0000:00_0000:00:18_3", sensor="temp1"})', exp_samples: [{labels: '{}', value: 99}]}

  - name: an hour of heat in each week is usual
    interval: 5m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x2070'}
      - {series: 'node_hwmon_temp_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '50x10 86x13 50x2001 86x13 50x30'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '100x2070'}
      - {series: 'pve_cpu_usage_ratio{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '0.1x2070'}
    promql_expr_test:
      - {eval_time: 170h, expr: 'count(ALERTS{alertname="TemperatureUnusual",alertstate="firing"})', exp_samples: []}
