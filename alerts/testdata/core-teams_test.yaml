rule_files: [../core-teams.yaml]
evaluation_interval: 15s
tests:
  # The exporter lists a guest at once, also if its node only reboots. The alert about the cause has the wait and the exceptions.
  - name: a guest that is still off since a failure does not take the wait from another guest of its node
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="NodeDown", alertstate="firing", subject="quorum", node="pve2"}', values: '1x3 stale'}
      - {series: 'quorate_guest_hit{cause="NodeDown", cause_node="pve2", id="qemu/100", tags="web"}', values: '1x20'}
      - {series: 'quorate_guest_hit{cause="NodeDown", cause_node="pve2", id="qemu/101", tags="shop"}', values: '_x15 1x5'}
    promql_expr_test:
      - eval_time: 18m
        expr: group by (id) (ALERTS{alertname="GuestAffected"})
        exp_samples: [{labels: '{id="qemu/100"}', value: 1}]

  - name: a guest that may be off is left out if no node answers
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="ClusterUnreachable", alertstate="firing", subject="quorum"}', values: '_x4 1x5'}
      - {series: 'quorate_remote_up', values: '1 1 0x7'}
      - {series: 'quorate_guest_owner_info{id="qemu/100", tags="web"}', values: '1 1 stale'}
      - {series: 'quorate_guest_owner_info{id="qemu/101", tags="no-alert;web"}', values: '0 0 stale'}
    promql_expr_test:
      - eval_time: 6m
        expr: group by (id) (ALERTS{alertname="GuestAffected"})
        exp_samples: [{labels: '{id="qemu/100"}', value: 1}]
