# In each test, pve3 is shut down after 2 minutes.
rule_files: [../rules/quorum.yaml, ../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, ceph-recording, quorate-pause, quorate-targets, ceph-mon, ceph-away, ceph-context, ceph-health]
tests:
  - name: the node explains its own daemons, until a monitor and an OSD of another node fail after 10 minutes
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x7 0x72'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'ceph_mon_quorum_status{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve1"}', values: '1x80'}
      - {series: 'ceph_mon_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve1",hostname="pve1"}', values: '1x80'}
      - {series: 'ceph_mon_quorum_status{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve2"}', values: '1x39 0x40'}
      - {series: 'ceph_mon_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve2",hostname="pve2"}', values: '1x80'}
      - {series: 'ceph_mon_quorum_status{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve3"}', values: '1x7 0x72'}
      - {series: 'ceph_mon_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve3",hostname="pve3"}', values: '1x80'}
      - {series: 'ceph_mgr_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1",hostname="pve1"}', values: '1x80'}
      - {series: 'ceph_mgr_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve3",hostname="pve3.example.com"}', values: '1x7 stale'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1x7 0x72'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0",hostname="pve3",device_class="ssd"}', values: '1x80'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x39 0x40'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.1",hostname="pve2",device_class="ssd"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 1m, alertname: CephDaemonsAway}
      - eval_time: 9m
        alertname: CephDaemonsAway
        exp_alerts:
          - exp_labels: {cluster: a, daemon: mon, severity: info, subject: ceph}
            exp_annotations:
              summary: 'Ceph daemons of the kind mon are missing only on nodes that are off (a)'
              description: Alerts that follow from the loss of these daemons are not sent.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonsAway.md
          - exp_labels: {cluster: a, daemon: osd, severity: info, subject: ceph}
            exp_annotations:
              summary: 'Ceph daemons of the kind osd are missing only on nodes that are off (a)'
              description: 'Alerts that follow from the loss of these daemons are not sent.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonsAway.md
          - exp_labels: {cluster: a, daemon: mgr, severity: info, subject: ceph}
            exp_annotations:
              summary: 'Ceph daemons of the kind mgr are missing only on nodes that are off (a)'
              description: 'Alerts that follow from the loss of these daemons are not sent.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonsAway.md
    promql_expr_test:
      - eval_time: 12m
        expr: 'ALERTS{alertname="CephDaemonsAway", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephDaemonsAway", alertstate="firing", cluster="a", daemon="mgr", severity="info", subject="ceph"}', value: 1}

  - name: a node without Ceph explains nothing
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x7 0x72'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'ceph_mon_quorum_status{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve1"}', values: '1x80'}
      - {series: 'ceph_mon_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve1",hostname="pve1"}', values: '1x80'}
      - {series: 'ceph_mon_quorum_status{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve2"}', values: '1x39 0x40'}
      - {series: 'ceph_mon_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve2",hostname="pve2"}', values: '1x80'}
      - {series: 'ceph_mgr_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1",hostname="pve1"}', values: '1x80'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1x39 0x40'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0",hostname="pve2",device_class="ssd"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CephDaemonsAway}
      - {eval_time: 19m, alertname: CephDaemonsAway}

  - name: the node is back after 5 minutes, and explains its missing copies until recovery ends after 12 minutes
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x7 0x11 1x40'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1x7 0x11 1x40'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0",hostname="pve3",device_class="ssd"}', values: '1x60'}
      - {series: 'ceph_pg_undersized{cluster="a",job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x7 16x39 0x12'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1000x27 0x12'}
    promql_expr_test:
      - {eval_time: 11m, expr: 'group by (daemon) (ALERTS{alertname="CephDaemonsAway"})', exp_samples: [{labels: '{daemon="osd"}', value: 1}]}
      - {eval_time: 14m, expr: 'group by (daemon) (ALERTS{alertname="CephDaemonsAway"})', exp_samples: []}
