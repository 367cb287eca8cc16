# A node can be off for days.
rule_files: [../rules/ha-forecast.yaml]
evaluation_interval: 5m
group_eval_order: [quorate-ha-forecast, quorate-ha-forecast-last-known]
tests:
  - name: an issue from before its loss goes on until it is repaired
    interval: 5m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x310'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve1:9921",id="qemu/100",reason="NoMemory",text="no node has enough memory"}', values: '1x302 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1"}', values: '1x310'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="3",node="pve3"}', values: '1x6 0x303'}
    promql_expr_test:
      - eval_time: 25h
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 25h30m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: []
