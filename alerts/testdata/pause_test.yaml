# Prometheus was off, and the group with the last known values has not run yet. The test writes rules.yaml without that group.
rule_files: [rules.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-pmxcfs]
tests:
  - name: after a shutdown of the cluster, a slow node has 10 minutes
    interval: 1m
    input_series:
      - {series: 'quorate:quorum_lost{cluster="a"}', values: '1'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '_x180 1x15'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1"}', values: '_x180 1x15'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '_x180 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve1"}', values: '_x180 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x180 0x15'}
    promql_expr_test:
      - {eval_time: 188m, expr: 'count(ALERTS{alertname="NodeDown",alertstate="firing"})', exp_samples: []}
      - {eval_time: 188m, expr: 'count(ALERTS{alertname="NodeAway",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 194m, expr: 'count(ALERTS{alertname="NodeDown",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a hot sensor is not healthy because its usual temperature is unknown
    interval: 1m
    input_series:
      - {series: 'quorate:temperature_unusual:lasting{cluster="a",job="proxmox",instance="pve1",chip="a",sensor="t",node="pve1"}', values: '1'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x5'}
      - {series: 'node_hwmon_temp_celsius{cluster="a",job="proxmox",instance="pve1",chip="a",sensor="t"}', values: '90x5'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count(ALERTS{alertname="TemperatureUnusual"})', exp_samples: [{value: 1}]}

  - name: a reboot repairs pve-cluster, and the pager of that node finds its old values without a mark of their end
    interval: 1m
    input_series:
      - {series: 'quorate:node_pmxcfs_down:seen{cluster="a",node="pve3"}', values: '1x2'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x6'}
      - {series: 'quorate_node_pmxcfs_down{cluster="a",job="proxmox",instance="pve3",node="pve3"}', values: '_x4 0x2'}
      - {series: 'quorate:guest_ran{cluster="a",id="qemu/120",node="pve3"}', values: '1x2'}
      - {series: 'quorate:guest_ran{cluster="a",id="qemu/120",node="pve3",name="web"}', values: '_x2 1x4'}
    alert_rule_test:
      # A guest with two series counts once.
      - eval_time: 2m
        alertname: NodeClusterServiceDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'pve-cluster does not work on node pve3 (a)'
              description: 'No guest can start on pve3. Proxmox VE cannot manage 1 guest: vm:120 (web). A node with active HA guests resets itself 60 s after pve-cluster fails.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md
      - {eval_time: 5m, alertname: NodeClusterServiceDown, exp_alerts: []}

  # The stored records end at 3m, without a mark. Prometheus sees the guests run at 5m, and loses its data at 7m.
  - name: guests that started while Prometheus restarted are not reported in the next outage
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x6 0x9'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="node/pve1"}', values: '_x5 1 1 stale'}
      - {series: 'quorate:guest_missing{cluster="a",id="qemu/100",node="pve1",name="g100"}', values: '1x3'}
      - {series: 'quorate:guest_down:seen{cluster="a",id="qemu/100",node="pve1",name="g100"}', values: '1x3'}
      - {series: 'quorate:guest_down{cluster="a",id="qemu/100",node="pve1",name="g100"}', values: '1x3'}
      - {series: 'quorate:guest_down:lasting{cluster="a",id="qemu/100",node="pve1",name="g100"}', values: '1x3'}
      - {series: 'quorate:guest_missing{cluster="a",id="qemu/101",node="pve1",name="g101"}', values: '1x3'}
      - {series: 'quorate:guest_interrupted{cluster="a",id="qemu/101",node="pve1",name="g101"}', values: '1x3'}
      - {series: 'quorate:guest_interrupted:lasting{cluster="a",id="qemu/101",node="pve1",name="g101"}', values: '1x3'}
      - {series: 'quorate:guest_reported_off{cluster="a",id="qemu/101",cause="interrupted"}', values: '1x3'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="g100"}', values: '_x5 1 1 stale'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '_x5 1 1 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/101",node="pve1",name="g101"}', values: '_x5 1 1 stale'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/101"}', values: '_x5 1 1 stale'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS{subject="guests",alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 15m, expr: 'count_over_time(ALERTS{subject="guests"}[10m])', exp_samples: []}

  - name: a guest that crashed while Prometheus restarted is reported after the usual wait
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x6'}
      - {series: 'quorate:guest_runs{cluster="a",id="qemu/100"}', values: '1'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="g100"}', values: '_ 1x5'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '_ 0x5'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="g100",cause="onboot"}', values: '_ 30x5'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS{alertname="GuestDown",alertstate="firing"})', exp_samples: [{value: 1}]}

  # The stored records end at 3m, without a mark. From 5m, only the storage "san" of pve2 is not known to work.
  - name: storages that came back while Prometheus restarted are not reported again
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x7'}
      - {series: 'quorate:storage_needed_away{cluster="a",node="pve1",storage="usb"}', values: '1x3'}
      - {series: 'quorate:storage_needed_away:seen{cluster="a",storage="nas"}', values: '2x3'}
      - {series: 'quorate:storage_needed_away:seen{cluster="a",storage="san"}', values: '2x3'}
      - {series: 'quorate:storage_away{cluster="a",node="pve1",storage="nas"}', values: '1x3'}
      - {series: 'quorate:storage_missed{cluster="a",node="pve1",storage="nas"}', values: '1x3'}
      - {series: 'quorate:storage_missed{cluster="a",node="pve2",storage="san"}', values: '1x7'}
      - {series: 'quorate:storage_up{cluster="a",node="pve1",storage="usb"}', values: '_x5 1x2'}
      - {series: 'quorate:storage_up{cluster="a",node="pve1",storage="nas"}', values: '_x5 1x2'}
      - {series: 'quorate:storage_up{cluster="a",node="pve1",storage="san"}', values: '_x5 1x2'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS)', exp_samples: [{value: 4}]}
      - {eval_time: 6m, expr: 'count by (storage) (ALERTS)', exp_samples: [{labels: '{storage="san"}', value: 1}]}

  - name: a storage that got room, and a CPU that cooled down, while Prometheus restarted are not reported again
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x7'}
      - {series: 'quorate:storage_full:seen{cluster="a",node="pve1",storage="/"}', values: '1x3'}
      - {series: 'quorate:storage_used:ratio{cluster="a",node="pve1",storage="/"}', values: '_x5 0.5x2'}
      - {series: 'quorate:temperature_critical:seen{cluster="a",job="proxmox",instance="pve1",node="pve1",chip="a",sensor="t"}', values: '100x3'}
      - {series: 'node_hwmon_temp_celsius{cluster="a",job="proxmox",instance="pve1",chip="a",sensor="t"}', values: '_x5 50x2'}
      - {series: 'node_hwmon_temp_crit_celsius{cluster="a",job="proxmox",instance="pve1",chip="a",sensor="t"}', values: '_x5 95x2'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS)', exp_samples: [{value: 2}]}
      - {eval_time: 5m, expr: 'ALERTS', exp_samples: []}

  # The stored records end at 3m, without a mark. At 5m and 6m, the array of pve1 works. Nothing is known about that of pve2.
  - name: an old record of a fault does not keep its hold from ending, and the hold still needs evidence to end
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x6 0x3'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x3 0x6'}
      - {series: 'quorate:md_array_failed:seen{cluster="a",instance="pve1",node="pve1",pool="md0"}', values: '1x3'}
      - {series: 'quorate:md_array_failed:lasting{cluster="a",instance="pve1",node="pve1",pool="md0"}', values: '1x3'}
      - {series: 'quorate:md_array_failed:seen{cluster="a",instance="pve2",node="pve2",pool="md0"}', values: '1x3'}
      - {series: 'quorate:md_array_failed:lasting{cluster="a",instance="pve2",node="pve2",pool="md0"}', values: '1x3'}
      - {series: 'quorate_md_array_state{cluster="a",job="proxmox",instance="pve1",node="pve1",pool="md0",state="online"}', values: '_x5 1 1 stale'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 6m, expr: 'count by (node) (ALERTS{pool="md0"})', exp_samples: [{labels: '{node="pve2"}', value: 1}]}
      - {eval_time: 10m, expr: 'count by (node) (ALERTS{pool="md0"})', exp_samples: [{labels: '{node="pve2"}', value: 1}]}
