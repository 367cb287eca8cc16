rule_files: [../rules/quorum.yaml, ../rules/hardware.yaml]
evaluation_interval: 15m
group_eval_order: [quorate-outage, quorate-hardware-weeks, quorate-pause, quorate-targets, quorate-disk-lists, quorate-local-pools, quorate-quorum,
  quorate-disks, quorate-temperatures]
tests:
  - name: the first long backup heats the CPU
    interval: 5m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x400'}
      - {series: 'node_hwmon_temp_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '50x350 86x50'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '100x400'}
      - {series: 'pve_cpu_usage_ratio{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '0.1x350 0.5x50'}
    promql_expr_test:
      - {eval_time: 32h, expr: 'count(ALERTS{alertname="TemperatureUnusual",alertstate="firing"})', exp_samples: []}

  - name: a fan fails, and a backup does not end the alert
    interval: 5m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x430'}
      - {series: 'node_hwmon_temp_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '50x350 86x80'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="east",job="proxmox",instance="pve1:9221",chip="platform_coretemp_0",sensor="temp1"}', values: '100x430'}
      - {series: 'pve_cpu_usage_ratio{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '0.1x390 0.5x40'}
    promql_expr_test:
      - {eval_time: 32h, expr: 'count(ALERTS{alertname="TemperatureUnusual",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 35h, expr: 'count(ALERTS{alertname="TemperatureUnusual",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
    alert_rule_test:
      - eval_time: 35h
        alertname: TemperatureUnusual
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, cluster: east, node: pve1, chip: platform_coretemp_0, sensor: temp1}
            exp_annotations:
              summary: pve1 is much hotter than usual (east)
              description: >-
                Sensor temp1 of platform_coretemp_0 measures 86 °C. In the week before, it had at most 50 °C.
                A fan or the air conditioning may have failed.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureUnusual.md
