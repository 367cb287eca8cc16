# Alerts of monitors and flags that take hours. They are evaluated less often, which makes the test quick.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 5m
group_eval_order: [ceph-away, ceph-context, ceph-recording, ceph-mon, ceph-health]
tests:
  - name: 'a monitor is down in a planned maintenance, then the flag is forgotten'
    interval: 1m
    input_series:
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x405'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve1"}', values: '1x405'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve1"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2"}', values: '1x405'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve2"}', values: '1x405'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve2"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x400'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x400'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x400'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x405'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x4 1x400'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x4 1x400'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x4 1x400'}
    alert_rule_test:
      - eval_time: 1h
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
      - eval_time: 4h
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
    promql_expr_test:
      - eval_time: 5h
        expr: 'ALERTS{alertname="CephMonQuorumAtRisk", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonQuorumAtRisk", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
      - {eval_time: 5h, expr: 'max(quorate:ceph_mons_at_risk)', exp_samples: [{labels: '{}', value: 2}]}

  - name: 'flags are left set'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x500'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x500'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '1x400'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '1x400'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '1x400'}
      - {series: 'ceph_osd_flag_nodown{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nodown{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nodown{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noup{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noup{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noup{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noin{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noin{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noin{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_norebalance{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_norebalance{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_norebalance{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nobackfill{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nobackfill{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nobackfill{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_norecover{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_norecover{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_norecover{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_noscrub{job="proxmox",instance="pve1:9221"}', values: '1x400'}
      - {series: 'ceph_osd_flag_noscrub{job="proxmox",instance="pve2:9221"}', values: '1x400'}
      - {series: 'ceph_osd_flag_noscrub{job="proxmox",instance="pve3:9221"}', values: '1x400'}
      - {series: 'ceph_osd_flag_nodeep_scrub{job="proxmox",instance="pve1:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nodeep_scrub{job="proxmox",instance="pve2:9221"}', values: '0x400'}
      - {series: 'ceph_osd_flag_nodeep_scrub{job="proxmox",instance="pve3:9221"}', values: '0x400'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_FLAGS",severity="HEALTH_WARN"}', values: '0x100 1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSD_FLAGS",severity="HEALTH_WARN"}', values: '0x100 1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSD_FLAGS",severity="HEALTH_WARN"}', values: '0x100 1x300'}
    alert_rule_test:
      - eval_time: 3h
        alertname: CephFlagsLeftSet
        exp_alerts: []
      - eval_time: 6h
        alertname: CephFlagsLeftSet
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, flag: noout}
            exp_annotations:
              summary: 'OSD flag noout has been set for over 4 hours'
              description: 'Such flags are for maintenance. While one is set, Ceph may not replace lost copies of data, or may not notice that an OSD has failed.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephFlagsLeftSet.md
          - exp_labels: {severity: warning, subject: ceph, flag: 'of a host or OSD'}
            exp_annotations:
              summary: 'An OSD flag of a host or OSD has been set for over 4 hours'
              description: 'Such flags are for maintenance. While one is set, Ceph may not replace lost copies of data, or may not notice that an OSD has failed.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephFlagsLeftSet.md
    promql_expr_test:
      - eval_time: 4h1m
        expr: 'ALERTS{alertname="CephFlagsLeftSet", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephFlagsLeftSet", alertstate="firing", severity="warning", subject="ceph", flag="noout"}', value: 1}

  - name: 'a maintenance ends'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '1x180 0x200'}
    alert_rule_test:
      - eval_time: 3h
        alertname: CephFlagsLeftSet
        exp_alerts: []
      - eval_time: 6h
        alertname: CephFlagsLeftSet
        exp_alerts: []

  - name: a manager is missing for longer than it was seen
    interval: 5m
    input_series:
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1"}', values: '1x60'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve2"}', values: '1x15 stale'}
    promql_expr_test:
      - eval_time: 4h
        expr: 'group by (alertname) (ALERTS{subject="ceph", alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephMgrStandbyLost"}', value: 1}]
