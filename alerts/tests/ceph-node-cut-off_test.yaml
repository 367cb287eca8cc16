# A node cannot reach Ceph.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml, ../rules/backups.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-pause, quorate-targets, quorate-backup-ages, quorate-storage-guests, quorate-storage-space, ceph-context, quorate-outage,
  quorate-quorum, quorate-guests, quorate-backups, quorate-storages, ceph-mon, ceph-away, ceph-health]
tests:
  - name: a node with a running guest loses the Ceph network for 25 minutes
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve3:9921"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", name="web", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/101", storage="rbd"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd", node="pve2", storage="rbd", plugintype="rbd", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x4 0x24 1x9'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve2:9921", source="ceph"}', values: '1x4 0x24 1x9'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve3:9921", source="ceph"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 6m, alertname: CephNodeCutOff}
      - eval_time: 7m
        alertname: CephNodeCutOff
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, node: pve2}
            exp_annotations:
              summary: 'Node pve2 cannot reach Ceph, and its guests hang'
              description: 'Other nodes reach Ceph, so check the Ceph network of pve2. HA does not move guests because of this. 1 guest there has disks in Ceph: vm:101 (web).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNodeCutOff.md
      - {eval_time: 31m, alertname: CephNodeCutOff}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"Ceph.*|.*Storage.*", alertstate="firing"})'
        eval_time: 28m
        exp_samples: [{labels: '{alertname="CephNodeCutOff"}', value: 1}]

  - name: only the exporter of a node has no access
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve3:9921"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", name="web", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/101", storage="rbd"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd", node="pve2", storage="rbd", plugintype="rbd", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve2:9921", source="ceph"}', values: '0x90'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CephNodeCutOff}

  - name: no node has access
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve3:9921"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", name="web", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/101", storage="rbd"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd", node="pve2", storage="rbd", plugintype="rbd", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '0x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '0x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve2:9921", source="ceph"}', values: '0x90'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"Ceph.*|.*Storage.*", alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{alertname="CephMonitorsUnreachable"}', value: 1}]

  - name: a node without guests loses the Ceph network for 25 minutes
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve3:9921"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd", node="pve2", storage="rbd", plugintype="rbd", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x4 0x24 1x9'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve2:9921", source="ceph"}', values: '1x4 0x24 1x9'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve3:9921", source="ceph"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 6m, alertname: CephNodeCutOff}
      # Only in the text: no guest is named.
      - eval_time: 7m
        alertname: CephNodeCutOff
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, node: pve2}
            exp_annotations:
              summary: 'Node pve2 cannot reach Ceph'
              description: 'Other nodes reach Ceph, so check the Ceph network of pve2. HA does not move guests because of this.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNodeCutOff.md
      - {eval_time: 31m, alertname: CephNodeCutOff}
