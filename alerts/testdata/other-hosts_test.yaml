# Two other machines send node_exporter's metrics by remote write. Both have instance="localhost:9100"; the label host separates them.
rule_files: [../rules/hardware.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{cluster="pve",job="proxmox",instance="pve1:9921"}', values: '1x10'}
      - {series: 'quorate:instance_node{cluster="pve",instance="pve1:9921",node="pve1"}', values: '1x10'}
      - {series: 'node_hwmon_temp_celsius{cluster="pve",job="proxmox",instance="pve1:9921",chip="cpu0",sensor="temp1"}', values: '104x10'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="pve",job="proxmox",instance="pve1:9921",chip="cpu0",sensor="temp1"}', values: '100x10'}
      - {series: 'node_hwmon_temp_celsius{job="node",instance="localhost:9100",host="nas",chip="cpu0",sensor="temp1"}', values: '40x10'}
      - {series: 'node_hwmon_temp_crit_celsius{job="node",instance="localhost:9100",host="nas",chip="cpu0",sensor="temp1"}', values: '100x10'}
      - {series: 'node_hwmon_temp_celsius{job="node",instance="localhost:9100",host="router",chip="cpu0",sensor="temp1"}', values: '45x10'}
      - {series: 'node_hwmon_temp_crit_celsius{job="node",instance="localhost:9100",host="router",chip="cpu0",sensor="temp1"}', values: '100x10'}
    promql_expr_test:
      - eval_time: 8m
        expr: 'count(ALERTS{alertname="TemperatureCritical",alertstate="firing"})'
        exp_samples: [{value: 1}]
