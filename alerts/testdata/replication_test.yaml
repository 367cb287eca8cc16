rule_files: [../rules/backups.yaml]
evaluation_interval: 1m
tests:
  - name: one failure, which the rule records with a threshold of 1, is not called a delay
    interval: 1m
    input_series:
      - {series: 'quorate:replication_failed:seen{instance="pve1:9921", id="100-0"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 35m
        alertname: ReplicationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: '100-0'}
            exp_annotations:
              summary: 'Replication job 100-0 fails'
              description: 'The job failed in its last run, so the copy of the guest on the other node gets older. If the node of the guest fails, all newer data is lost.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ReplicationFailed.md
