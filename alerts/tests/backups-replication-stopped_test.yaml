# A replication stops without a failure.
rule_files: [../rules/backups.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: the scheduler stops, while another job runs in time and a third makes its first copy
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'quorate_replication_due_timestamp_seconds{job="proxmox", instance="pve1:9921", id="100-0"}', values: '60x120'}
      - {series: 'quorate_replication_due_timestamp_seconds{job="proxmox", instance="pve1:9921", id="101-0"}', values: '900+60x120'}
      - {series: 'quorate_replication_due_timestamp_seconds{job="proxmox", instance="pve1:9921", id="102-0"}', values: '60x120'}
      - {series: 'pve_replication_last_sync_timestamp_seconds{job="proxmox", instance="pve1:9921", id="102-0"}', values: '0x120'}
      - {series: 'pve_replication_last_try_timestamp_seconds{job="proxmox", instance="pve1:9921", id="102-0"}', values: '10x120'}
    alert_rule_test:
      - {eval_time: 91m, alertname: ReplicationFailed}
      - eval_time: 92m
        alertname: ReplicationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: '100-0'}
            exp_annotations:
              summary: 'Replication job 100-0 fails'
              description: 'The job is more than an hour behind its schedule, so the copy of the guest on the other node gets older. If the node of the guest fails, all newer data is lost.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ReplicationFailed.md
