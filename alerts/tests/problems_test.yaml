rule_files: [../rules/problems.yaml, ../rules/guests.yaml, ../rules/quorum.yaml, ../rules/starts.yaml, ../rules/links.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-problems, quorate-pause, quorate-targets, quorate-starts,
  quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: a problem has a subject with a name, and is there before its alert fires
    interval: 15s
    input_series:
      - {series: 'pve_uptime_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '5000+15x80'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="mail",template="0",tags="prod"}', values: '1x80'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x3 0x80'}
      - {series: 'pve_onboot_status{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x80'}
      - {series: 'quorate_guest_should_run{cluster="east",job="proxmox",instance="pve1",node="pve1",id="qemu/100"}', values: '1x80'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="east",job="proxmox",instance="pve1",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '_x4 60x76'}
    promql_expr_test:
      - expr: quorate:problem
        eval_time: 75s # the guest may be moving
        exp_samples: []
      - expr: quorate:problem
        eval_time: 90s
        exp_samples:
          - {labels: 'quorate:problem{cluster="east",severity="critical",alertname="GuestDown",node="pve1",id="qemu/100",name="mail",what="100 mail"}', value: 60}
  - name: a problem of the whole cluster has a subject too
    interval: 15s
    input_series:
      - {series: 'ALERTS{cluster="east",alertname="CephMonitorsUnreachable",alertstate="pending",severity="critical",subject="ceph",storage=""}', values: '1x8'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="CephMonitorsUnreachable",severity="critical",subject="ceph",source="",vmid="",name="",daemon="",type=""}', values: '15x8'}
    promql_expr_test:
      - expr: quorate:problem
        eval_time: 45s
        exp_samples:
          - {labels: 'quorate:problem{cluster="east",severity="critical",alertname="CephMonitorsUnreachable",what="cluster"}', value: 15}
  - name: a problem keeps its start if Prometheus restarts, and its alert is pending again
    interval: 15s
    input_series:
      - {series: 'ALERTS{cluster="east",alertname="CephOSDDown",alertstate="pending",severity="warning",subject="ceph",storage=""}', values: '1x20'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="CephOSDDown",severity="warning",subject="ceph",source="",vmid="",name="",daemon="",type=""}', values: '5x7 stale 130x12'}
    promql_expr_test:
      - expr: quorate:problem
        eval_time: 5m
        exp_samples:
          - {labels: 'quorate:problem{cluster="east",severity="warning",alertname="CephOSDDown",what="cluster"}', value: 5}
  - name: with scrapes every 60 s, one scrape is no problem, nor is a guest that waits for its start
    interval: 1m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x3'}
      - {series: 'ALERTS{cluster="east",alertname="CephPGsInactive",alertstate="pending",severity="critical",subject="ceph"}', values: '_ 1x2'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="CephPGsInactive",severity="critical",subject="ceph"}', values: '_ 61x2'}
      - {series: 'ALERTS{cluster="east",alertname="GuestDown",alertstate="pending",severity="critical",subject="guests",id="qemu/100"}', values: '1x3'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="GuestDown",severity="critical",subject="guests",id="qemu/100"}', values: '0x3'}
    promql_expr_test:
      - {expr: count(quorate:problem), eval_time: 105s, exp_samples: []}
      - {expr: count by (alertname) (quorate:problem), eval_time: 135s, exp_samples: [{labels: '{alertname="CephPGsInactive"}', value: 1}]}
  - name: a pager that sees an HA error late takes the time of the exporters, and does not call it the start
    interval: 1m
    input_series:
      - {series: 'quorate_ha_condition_seconds{job="proxmox",cluster="east",instance="pve1",condition="error",node="",id="qemu/100"}', values: '_ _ 95'}
      - {series: 'ALERTS{cluster="east",alertname="HAServiceError",alertstate="firing",severity="critical",subject="ha",id="qemu/100"}', values: '_ _ 1'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="HAServiceError",severity="critical",subject="ha",id="qemu/100"}', values: '_ _ 120'}
    promql_expr_test:
      - {expr: max(quorate:problem), eval_time: 2m, exp_samples: [{labels: '{}', value: 30}]}
      - {expr: 'quorate:problem:start', eval_time: 2m, exp_samples: []}
  - name: a migration is a problem only when its alert fires, because most busy VMs converge after some passes
    interval: 1m
    input_series:
      - {series: 'ALERTS{cluster="east",alertname="MigrationNotConverging",alertstate="pending",severity="warning",subject="migration",vmid="100"}', values: '1x4 stale'}
      - {series: 'ALERTS{cluster="east",alertname="MigrationNotConverging",alertstate="firing",severity="warning",subject="migration",vmid="100"}', values: '_x5 1x2'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="MigrationNotConverging",severity="warning",subject="migration",vmid="100"}', values: '0x7'}
    promql_expr_test:
      - {expr: count(quorate:problem), eval_time: 1m, exp_samples: []}
      - {expr: count by (alertname) (quorate:problem), eval_time: 6m, exp_samples: [{labels: '{alertname="MigrationNotConverging"}', value: 1}]}

  - name: the alert about a lost node lists what else is down in its cluster, and no other warning
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_node_absent_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 290x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 0x40'}
      - {series: 'ALERTS{cluster="a",alertname="CephOSDDown",severity="warning",subject="ceph",node="pve1",ceph_daemon="osd.0",alertstate="pending"}', values: '1x60'}
      - {series: 'ALERTS_FOR_STATE{cluster="a",alertname="CephOSDDown",severity="warning",subject="ceph",node="pve1",ceph_daemon="osd.0"}', values: '0x60'}
      - {series: 'ALERTS{cluster="a",alertname="GuestBackupOld",severity="warning",subject="backups",id="qemu/100",alertstate="firing"}', values: '1x60'}
      - {series: 'ALERTS_FOR_STATE{cluster="a",alertname="GuestBackupOld",severity="warning",subject="backups",id="qemu/100"}', values: '0x60'}
      - {series: 'ALERTS{cluster="b",alertname="CephOSDDown",severity="warning",subject="ceph",node="pve3",ceph_daemon="osd.5",alertstate="pending"}', values: '1x60'}
      - {series: 'ALERTS_FOR_STATE{cluster="b",alertname="CephOSDDown",severity="warning",subject="ceph",node="pve3",ceph_daemon="osd.5"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 6m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 is down (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. 1 guest without HA stays off: vm:100 (mail). 1 other alert, firing or pending: CephOSDDown (osd.0 on pve1).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
