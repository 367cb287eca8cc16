# Sensors with wrong values or limits.
rule_files: [../rules/quorum.yaml, ../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-hardware-weeks, quorate-pause, quorate-targets, quorate-disk-lists, quorate-disks, quorate-local-pools,
  quorate-quorum, quorate-temperatures]
tests:
  - name: of open inputs, wrong limits, a busy CPU and a hot network card, only the card is too hot
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x9'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="board",chip_name="nct6798"}', values: '1x9'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="board",sensor="temp1"}', values: '113x9'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox",instance="pve1:9221",chip="board",sensor="temp1"}', values: '100x9'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="open",chip_name="lm63"}', values: '1x9'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="open",sensor="temp1"}', values: '127x9'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox",instance="pve1:9221",chip="open",sensor="temp1"}', values: '85x9'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="unread",chip_name="acpitz"}', values: '1x9'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="unread",sensor="temp1"}', values: '255x9'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox",instance="pve1:9221",chip="unread",sensor="temp1"}', values: '105x9'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="memory",chip_name="jc42"}', values: '1x9'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="memory",sensor="temp1"}', values: '40x9'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox",instance="pve1:9221",chip="memory",sensor="temp1"}', values: '0x9'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="cpu",chip_name="coretemp"}', values: '1x9'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="cpu",sensor="temp1"}', values: '92x9'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox",instance="pve1:9221",chip="cpu",sensor="temp1"}', values: '100x9'}
      - {series: 'node_hwmon_chip_names{job="proxmox",instance="pve1:9221",chip="card",chip_name="mlx5"}', values: '1x9'}
      - {series: 'node_hwmon_temp_celsius{job="proxmox",instance="pve1:9221",chip="card",sensor="temp1"}', values: '108x9'}
      - {series: 'node_hwmon_temp_crit_celsius{job="proxmox",instance="pve1:9221",chip="card",sensor="temp1"}', values: '105x9'}
    promql_expr_test:
      - expr: 'count by (chip) (ALERTS{alertname="TemperatureCritical", alertstate="firing"})'
        eval_time: 8m
        exp_samples: [{labels: '{chip="card"}', value: 1}]
